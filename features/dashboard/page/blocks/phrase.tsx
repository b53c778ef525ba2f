// Texts, links, times and amounts.

import type { Cell, Phrase, Tone, ViewFact } from '@myelin/feature'
import { createContext, type VNode } from 'preact'
import { useContext } from 'preact/hooks'
import { hrefOf } from '../address.ts'
import { nowMs } from '../store.ts'
import { bytesText, dateText, durationText, elapsedText, momentText, numberText } from '../words.ts'
import { CopyButton } from './copy-button.tsx'

/** The name of the view to which addresses and actions belong. */
export const ViewName = createContext('')

export function Words({ of }: { readonly of: Cell }): VNode {
  const phrases: readonly Phrase[] = Array.isArray(of) ? of : [of as Phrase]
  return (
    <>
      {phrases.map((phrase, at) => (
        <OnePhrase key={at} phrase={phrase} />
      ))}
    </>
  )
}

function OnePhrase({ phrase }: { readonly phrase: Phrase }): VNode {
  const view = useContext(ViewName)
  // JSON has null for a number that is none.
  if (phrase === null) return <span>–</span>
  if (typeof phrase === 'string') return <bdi>{phrase}</bdi>
  if (typeof phrase === 'number') return <span class="amount">{numberText(phrase)}</span>
  if ('count' in phrase)
    return (
      <a class="amount" href={hrefOf(view, phrase.to)}>
        {numberText(phrase.count)}
      </a>
    )
  if ('badge' in phrase) return <Badge text={phrase.badge} tone={phrase.tone} />
  if ('atMs' in phrase) return <Moment atMs={phrase.atMs} />
  if ('dateMs' in phrase)
    return <time dateTime={new Date(phrase.dateMs).toJSON()}>{dateText(phrase.dateMs)}</time>
  if ('sinceMs' in phrase)
    return <span class="amount">{elapsedText(nowMs() - phrase.sinceMs)}</span>
  if ('durationMs' in phrase) return <span class="amount">{durationText(phrase.durationMs)}</span>
  if ('bytes' in phrase) return <span class="amount">{bytesText(phrase.bytes)}</span>
  if ('progress' in phrase) return <progress value={phrase.progress} aria-label="Progress" />
  const { text, to, isCode, tone, copy } = phrase
  const inner = <bdi class={tone && `tone-${tone}`}>{isCode ? <code>{text}</code> : text}</bdi>
  return (
    <>
      {to === undefined ? inner : <a href={hrefOf(view, to)}>{inner}</a>}
      {copy !== undefined && <CopyButton text={copy === true ? text : copy} about={text} />}
    </>
  )
}

export function Badge({ text, tone }: { readonly text: string; readonly tone: Tone }): VNode {
  return <span class={`badge sentence tone-${tone}`}>{text}</span>
}

export function Moment({ atMs }: { readonly atMs: number }): VNode {
  const date = new Date(atMs)
  return (
    <time dateTime={date.toJSON()} title={dateText(atMs)}>
      {momentText(atMs, nowMs())}
    </time>
  )
}

export function Facts({ facts }: { readonly facts: readonly ViewFact[] }): VNode {
  return (
    <dl class="facts">
      {facts.map(([label, value]) => (
        <div key={label}>
          <dt>
            <bdi>{label}</bdi>
          </dt>
          <dd>
            <Words of={value} />
          </dd>
        </div>
      ))}
    </dl>
  )
}
