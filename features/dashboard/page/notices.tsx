// Tells the person through their system when something new needs them and they look elsewhere.

import type { VNode } from 'preact'
import type { News } from './agent.ts'
import { ButtonLabel } from './icons.tsx'
import { changed, needCount } from './store.ts'

let known: Set<string> | undefined
let knownCount = Infinity

/**
 * What the page opens with is no news. Only names are shown, because a letter may be private and a
 * screen may be locked.
 */
export function notify({ askers, viewNeedCount = knownCount }: News): void {
  const fresh = askers?.filter(({ id }) => known?.has(id) === false) ?? []
  const isNew = fresh.length > 0 || viewNeedCount > knownCount
  known = askers ? new Set(askers.map(({ id }) => id)) : known
  knownCount = viewNeedCount
  if (!isNew || document.hasFocus() || !isSupported()) return
  if (Notification.permission !== 'granted') return
  const body = [...new Set(fresh.map(({ from }) => from))].join(', ')
  // A later notice replaces the one before.
  const notice = new Notification(`${needCount()} waiting for you`, { body, tag: 'needs' })
  notice.onclick = () => window.focus()
}

/** Offers the notices until the person has decided about them. */
export function NoticeOffer(): VNode | null {
  if (!isSupported() || Notification.permission !== 'default') return null
  return (
    <div class="actions">
      <button type="button" onClick={() => Notification.requestPermission().then(changed)}>
        <ButtonLabel text="Notify me" />
      </button>
    </div>
  )
}

function isSupported(): boolean {
  return 'Notification' in window
}
