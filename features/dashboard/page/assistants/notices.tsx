// Tells the person through their system when an assistant needs them and they look elsewhere.

import type { NamedParts } from '@myelin/dashboard'
import type { VNode } from 'preact'
import { changed } from '../store.ts'

let known: Set<string> | undefined

/**
 * The first list is what the page opens with, and no news. Only names are shown, because a letter
 * may be private and a screen may be locked.
 */
export function notify(askers: NamedParts['askers']): void {
  const fresh = askers.filter(({ id }) => known?.has(id) === false)
  known = new Set(askers.map(({ id }) => id))
  if (fresh.length === 0 || document.hasFocus() || !isSupported()) return
  if (Notification.permission !== 'granted') return
  const body = [...new Set(fresh.map(({ from }) => from))].join(', ')
  // A later notice replaces the one before.
  const notice = new Notification(`${askers.length} waiting for you`, { body, tag: 'needs' })
  notice.onclick = () => window.focus()
}

/** Offers the notices until the person has decided about them. */
export function NoticeOffer(): VNode | null {
  if (!isSupported() || Notification.permission !== 'default') return null
  return (
    <div class="actions">
      <button type="button" onClick={() => Notification.requestPermission().then(changed)}>
        Notify me
      </button>
    </div>
  )
}

function isSupported(): boolean {
  return 'Notification' in window
}
