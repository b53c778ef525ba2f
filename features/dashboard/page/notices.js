// Tells the person through their system when something new needs them and they look elsewhere.

/** @import { Need } from '@myelin/assistants' */

import { changed } from './actions.js'
import { html } from './view.js'

/** @type {Set<string> | undefined} */
let known

/**
 * The first list is what the page opens with, and no news. Only names are shown, because a letter
 * may be private and a screen may be locked.
 *
 * @param {readonly Need[]} needs
 */
export function notify(needs) {
  const fresh = needs.filter(({ id }) => known?.has(id) === false)
  known = new Set(needs.map(({ id }) => id))
  if (fresh.length === 0 || document.hasFocus() || !isSupported()) return
  if (Notification.permission !== 'granted') return
  const senders = [...new Set(fresh.map(({ from }) => from))].join(', ')
  // A later notice replaces the one before.
  const notice = new Notification(`${needs.length} waiting for you`, {
    body: senders,
    tag: 'needs',
  })
  notice.onclick = () => window.focus()
}

/** Offers the notices until the person has decided about them. */
export function NoticeOffer() {
  if (!isSupported() || Notification.permission !== 'default') return null
  const ask = () => Notification.requestPermission().then(changed)
  return html`<button type="button" class="offer" onClick=${ask}>Notify me</button>`
}

function isSupported() {
  return 'Notification' in window
}
