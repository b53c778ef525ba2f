// A page that the agent or one of its features has described.

import type { VNode } from 'preact'
import { Block, Links } from '../blocks/block.tsx'
import { useCardSlots } from '../blocks/cards.tsx'
import { Actions } from '../blocks/controls.tsx'
import { Filters } from '../blocks/filters.tsx'
import { ViewName, Words } from '../blocks/phrase.tsx'
import { state } from '../store.ts'

export function SuppliedView(): VNode {
  const { address, news, pageAddress, connection } = state
  const isPageOld = pageAddress !== address.text
  const { page, views } = news
  const listed = views?.find(({ name }) => name === address.view)?.title
  const isFailing = Boolean(news['fault:page']) || connection === 'lost'
  // What was read for another filter must not pass for the answer to this one.
  const shown = isPageOld && isFailing ? undefined : page
  // A block of cards stays while the last of them says what has become of it.
  const blocks = useCardSlots(shown?.blocks ?? [], ({ id }) => id).flatMap(({ item, leftMs }) =>
    leftMs === undefined ? item : item.kind === 'cards' ? { ...item, cards: [] } : [],
  )
  const absent =
    page === null ? 'There is no such page, or there is none any more.' : isFailing ? '' : 'Loading'
  return (
    <ViewName.Provider value={address.view}>
      <header class="head">
        {shown?.parents && <Links links={shown.parents} label="Pages above" />}
        <h1 tabIndex={-1}>
          <Words of={shown?.title ?? listed ?? 'Myelin'} />
        </h1>
        <Actions of={shown?.actions} />
        <p class="summary">
          <Words of={shown ? (shown.summary ?? '') : absent} />
        </p>
      </header>
      <div class="blocks" aria-busy={isPageOld}>
        {shown?.filters && <Filters filters={shown.filters} />}
        {blocks.map((block) => (
          <Block key={block.id} block={block} outcomes={shown?.outcomes} />
        ))}
      </div>
    </ViewName.Provider>
  )
}
