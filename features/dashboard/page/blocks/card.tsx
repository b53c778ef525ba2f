// Something that waits for the person, and long texts.

import type { Tone, ViewCard } from '@myelin/feature'
import type { ComponentChildren, VNode } from 'preact'
import { useId, useLayoutEffect, useRef } from 'preact/hooks'
import { ToneIcon } from '../icons.tsx'
import { Actions } from './controls.tsx'
import { Listings } from './listing.tsx'
import { Facts, Moment, Words } from './phrase.tsx'

interface CardProps {
  readonly kind: string
  readonly tone: Tone
  readonly title: ComponentChildren
  readonly atMs?: number | undefined
  readonly children: ComponentChildren
}

export function Card({ kind, tone, title, atMs, children }: CardProps): VNode {
  const id = useId()
  return (
    <article class="card" aria-labelledby={id}>
      <header>
        <h3 id={id}>
          <span class={`badge kind tone-${tone}`}>
            <ToneIcon tone={tone} />
            {kind}
          </span>{' '}
          {title}
        </h3>
        {atMs !== undefined && <Moment atMs={atMs} />}
      </header>
      {children}
    </article>
  )
}

export function SuppliedCard({ card }: { readonly card: ViewCard }): VNode {
  const { kind, tone, title, atMs, text, facts = [], listings, context = [], actions } = card
  return (
    <Card kind={kind} tone={tone} title={<Words of={title} />} atMs={atMs}>
      {text && (
        <pre class="whole" dir="ltr">
          {text}
        </pre>
      )}
      {facts.length > 0 && <Facts facts={facts} />}
      <Listings of={listings} />
      {context.length > 0 && (
        <div class="context">
          <Facts facts={context} />
        </div>
      )}
      <Actions of={actions} />
    </Card>
  )
}

interface TextProps {
  readonly text: string
  readonly label: string
  readonly isLog?: boolean | undefined
}

/** A log follows its end, until the person scrolls away from there. */
export function LongText({ text, label, isLog }: TextProps): VNode {
  const element = useRef<HTMLPreElement>(null)
  const isAtEnd = useRef(true)
  useLayoutEffect(() => {
    if (isLog && isAtEnd.current) element.current?.scrollTo(0, element.current.scrollHeight)
  }, [text, isLog])
  return (
    // biome-ignore lint/a11y/useSemanticElements: it is one text, and no group of fields.
    <pre
      ref={element}
      class="scrolling"
      dir="ltr"
      role="group"
      aria-label={label}
      // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard has to reach what scrolls.
      tabIndex={0}
      onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
        isAtEnd.current = scrollHeight - scrollTop - clientHeight < 8
      }}
    >
      {text}
    </pre>
  )
}
