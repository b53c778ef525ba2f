// The first view: all that waits for the person, each with its action.

import type { NamedParts } from '@myelin/dashboard'
import type { VNode } from 'preact'
import { hrefOf } from '../address.ts'
import { Questions } from '../assistants/questions.tsx'
import { Panel } from '../blocks/block.tsx'
import { SuppliedCard } from '../blocks/card.tsx'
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
        {viewNeeds?.map((one) => (
          <ViewNeeds key={one.name} needs={one} />
        ))}
        <Troubles />
        <DeadLetters />
        <NoticeOffer />
      </div>
    </>
  )
}

function ViewNeeds({ needs }: { readonly needs: NamedParts['viewNeeds'][number] }): VNode {
  const { name, title, cards, more = [] } = needs
  return (
    <ViewName.Provider value={name}>
      <Panel title={title} isBare>
        {cards.map((card) => (
          <SuppliedCard key={card.key} card={card} />
        ))}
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
