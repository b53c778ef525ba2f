// The first view: all that waits for the person, each with its action.

import type { NamedParts } from '@myelin/dashboard'
import { isOnCard } from '@myelin/dashboard/page-parts'
import type { VNode } from 'preact'
import { hrefOf } from '../address.ts'
import { Questions } from '../assistants/questions.tsx'
import { Panel } from '../blocks/block.tsx'
import { SuppliedCard } from '../blocks/card.tsx'
import { Cards, useCardSlots } from '../blocks/cards.tsx'
import { ViewName } from '../blocks/phrase.tsx'
import { NoticeOffer } from '../notices.tsx'
import { needCount, state } from '../store.ts'
import { counted, numberText } from '../words.ts'
import { Troubles } from './health.tsx'
import { JobSearch } from './job-search.tsx'
import { DeadLetters } from './mail.tsx'

export function NeedsYou(): VNode {
  const { news, connection } = state
  const { needs, checks, viewNeeds } = news
  const count = needCount()
  const views = useCardSlots(viewNeeds ?? [], ({ name }) => name).map(({ item, leftMs }) =>
    leftMs === undefined ? item : { ...item, cards: [], more: [] },
  )
  const isWhole = needs !== undefined && checks !== undefined && viewNeeds !== undefined
  const isFailing = Object.entries(news).some(([name, says]) => name.startsWith('fault:') && says)
  const isCalm = count === 0 && isWhole && !isFailing && connection === 'open'
  const title = isCalm
    ? 'Nothing needs you'
    : count === 0
      ? 'Needs you'
      : `Needs you (${numberText(count)})`
  return (
    <>
      <header class="head narrow">
        <h1 tabIndex={-1}>{title}</h1>
        {news.views?.some(({ name }) => name === 'jobs') && <JobSearch />}
        <p class="summary">
          {isCalm &&
            `All is well (${counted(checks.length, 'check')}). Questions, approvals and failures appear here.`}
          {!isWhole && connection !== 'lost' && 'Loading'}
        </p>
      </header>
      <div class="blocks narrow">
        <Questions title="Coding agents" />
        {views.map((one) => (
          <ViewNeeds key={one.name} needs={one} />
        ))}
        <Troubles of={checks?.filter((line) => !isOnCard(line, viewNeeds ?? []))} />
        <DeadLetters />
        <NoticeOffer />
      </div>
    </>
  )
}

function ViewNeeds({ needs }: { readonly needs: NamedParts['viewNeeds'][number] }): VNode | null {
  const { name, title, cards, outcomes, more = [] } = needs
  const slots = useCardSlots(cards, ({ key }) => key)
  if (slots.length + more.length === 0) return null
  return (
    <ViewName.Provider value={name}>
      <Panel title={title} isBare>
        <Cards of={slots} outcomeOf={({ key }) => outcomes?.[key]}>
          {(card) => <SuppliedCard card={card} />}
        </Cards>
        {more.map(({ count, label, to }) => (
          <p key={label} class="below">
            <a href={hrefOf(name, to)}>
              {numberText(count)} {label}
            </a>
          </p>
        ))}
      </Panel>
    </ViewName.Provider>
  )
}
