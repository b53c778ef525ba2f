// One block of a view: its title, its filters, its content and its pages.

import type { ViewBlock, ViewFilter, ViewLink } from '@myelin/feature'
import type { ComponentChildren, VNode } from 'preact'
import { useContext, useId } from 'preact/hooks'
import { hrefOf } from '../address.ts'
import { state } from '../store.ts'
import { LongText, SuppliedCard } from './card.tsx'
import { Chart } from './chart.tsx'
import { Listing } from './listing.tsx'
import { Facts, ViewName, Words } from './phrase.tsx'
import { Table } from './table.tsx'
import { Timeline } from './timeline.tsx'

interface PanelProps {
  readonly title?: ComponentChildren
  readonly isHalf?: boolean | undefined
  /** For content that has frames of its own. */
  readonly isBare?: boolean
  readonly children: ComponentChildren
}

export function Panel({ title, isHalf, isBare, children }: PanelProps): VNode {
  const id = useId()
  return (
    <section
      class={`${isBare ? 'bare' : 'panel'}${isHalf ? ' half' : ''}`}
      aria-labelledby={title ? id : undefined}
    >
      {title && <h2 id={id}>{title}</h2>}
      {children}
    </section>
  )
}

export function Block({ block }: { readonly block: ViewBlock }): VNode {
  const { title, filters, pages = [], empty = 'There is nothing yet.', note, isHalf } = block
  return (
    <Panel title={title} isHalf={isHalf} isBare={block.kind === 'cards'}>
      {filters && <Filters filters={filters} />}
      {contentOf(block) || (
        <p class="quiet">
          <Words of={empty} />
        </p>
      )}
      {note !== undefined && (
        <p class="quiet below">
          <Words of={note} />
        </p>
      )}
      {pages.length > 0 && <Links links={pages} label={`Pages of ${title ?? 'the list'}`} />}
    </Panel>
  )
}

function contentOf(block: ViewBlock): ComponentChildren {
  switch (block.kind) {
    case 'facts':
      return block.facts.length > 0 && <Facts facts={block.facts} />
    case 'cards':
      return (
        block.cards.length > 0 &&
        block.cards.map((card) => <SuppliedCard key={card.key} card={card} />)
      )
    case 'table':
      return block.rows.length > 0 && <Table columns={block.columns} rows={block.rows} />
    case 'timeline':
      return block.spans.length > 0 && <Timeline spans={block.spans} />
    case 'text':
      return (
        block.text !== '' && (
          <LongText text={block.text} label={block.title ?? 'Text'} isLog={block.isLog} />
        )
      )
    case 'code':
      return block.text !== '' && <Listing of={block} label={block.title ?? 'Text'} />
    case 'diff':
      return <Listing of={block} label={block.title ?? 'Changes'} />
    case 'chart':
      return block.x.length > 0 && <Chart {...block} />
  }
}

export function Links({
  links,
  label,
}: {
  readonly links: readonly ViewLink[]
  readonly label: string
}): VNode {
  const view = useContext(ViewName)
  return (
    <nav class="links" aria-label={label}>
      {links.map((link) => (
        <a
          key={link.label}
          href={hrefOf(view, link.to)}
          aria-current={link.isCurrent ? 'true' : undefined}
        >
          {link.label}
        </a>
      ))}
    </nav>
  )
}

function Filters({ filters }: { readonly filters: readonly ViewFilter[] }): VNode {
  const { view, path, query, text } = state.address
  const apply = (form: HTMLFormElement | null): void => {
    const chosen = [...new FormData(form ?? undefined)].map(([key, value]) => [
      key,
      String(value).trim(),
    ])
    for (const key of state.drafts.keys()) if (key.startsWith('filter ')) state.drafts.delete(key)
    location.hash = hrefOf(view, { path, query: { at: query.at, ...Object.fromEntries(chosen) } })
  }
  return (
    <form
      class="filters"
      onSubmit={(event) => {
        event.preventDefault()
        apply(event.currentTarget)
      }}
    >
      {filters.map(({ key, label, choices }) => {
        const draft = `filter ${key} ${text}`
        const value = state.drafts.get(draft) ?? query[key] ?? ''
        return (
          // biome-ignore lint/a11y/noLabelWithoutControl: either branch is the control.
          <label key={key}>
            <span class="quiet">{label}</span>
            {choices === undefined ? (
              <input
                type="search"
                name={key}
                value={value}
                onInput={({ currentTarget }) => state.drafts.set(draft, currentTarget.value)}
              />
            ) : (
              <select
                name={key}
                value={value}
                onChange={({ currentTarget }) => apply(currentTarget.form)}
              >
                {[...new Set(['', ...choices, value])].map((choice) => (
                  <option key={choice} value={choice}>
                    {choice || 'all'}
                  </option>
                ))}
              </select>
            )}
          </label>
        )
      })}
      {filters.some(({ choices }) => choices === undefined) && <button type="submit">Find</button>}
    </form>
  )
}
