// A page that the agent or one of its features has described.

import type { VNode } from 'preact'
import { Block, Links } from '../blocks/block.tsx'
import { Actions } from '../blocks/controls.tsx'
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
        {shown?.blocks.map((block) => (
          <Block key={block.id} block={block} />
        ))}
      </div>
    </ViewName.Provider>
  )
}
