// One block of a view: its title, its filters, its content and its pages.

import type { ViewBlock, ViewCard, ViewLink, ViewOutcomes } from '@myelin/feature'
import type { ComponentChildren, VNode } from 'preact'
import { useContext, useId } from 'preact/hooks'
import { hrefOf } from '../address.ts'
import { LongText, SuppliedCard } from './card.tsx'
import { Cards, useCardSlots } from './cards.tsx'
import { Chart } from './chart.tsx'
import { Filters } from './filters.tsx'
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

interface BlockProps {
  readonly block: ViewBlock
  readonly outcomes?: ViewOutcomes | undefined
}

export function Block({ block, outcomes }: BlockProps): VNode {
  const slots = useCardSlots<ViewCard>(block.kind === 'cards' ? block.cards : [], ({ key }) => key)
  const cards = slots.length > 0 && (
    <Cards of={slots} outcomeOf={({ key }) => outcomes?.[key]}>
      {(card) => <SuppliedCard card={card} />}
    </Cards>
  )
  const { title, filters, pages = [], empty = 'There is nothing yet.', note, isHalf } = block
  return (
    <Panel title={title} isHalf={isHalf} isBare={block.kind === 'cards'}>
      {filters && <Filters filters={filters} />}
      {(block.kind === 'cards' ? cards : contentOf(block)) || (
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

function contentOf(block: Exclude<ViewBlock, { kind: 'cards' }>): ComponentChildren {
  switch (block.kind) {
    case 'facts':
      return block.facts.length > 0 && <Facts facts={block.facts} />
    case 'table':
      return (
        block.rows.length > 0 && (
          <Table columns={block.columns} rows={block.rows} bulk={block.bulk} />
        )
      )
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
