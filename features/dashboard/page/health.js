// The agent's health report: its troubles with their advice, and what each part says when it is well.

/** @import { PageState } from '@myelin/dashboard' */
/** @import { View } from './view.js' */

import { counted, html } from './view.js'

/** @typedef {PageState['health'][number]} Line */

const titles = { ok: 'Ok', warning: 'Warning', fault: 'Fault' }
/** Further troubles are folded, so that they do not push questions out of sight. */
const openMax = { alone: 5, beforeNeeds: 2 }

/**
 * The worst first.
 *
 * @param {View} view
 */
export function troublesOf(view) {
  const lines = view.news.health ?? []
  return ['fault', 'warning'].flatMap((worst) => lines.filter(({ state }) => state === worst))
}

/** @param {{ view: View }} props */
export function Troubles({ view }) {
  const { health } = view.news
  if (health === undefined) return null
  const troubles = troublesOf(view)
  const isStale = view.connection !== 'open'
  if (troubles.length === 0)
    return isStale
      ? html`<p class="verdict">The agent does not answer. This page shows what it said last.</p>`
      : html`<p class="verdict quiet">All is well (${counted(health.length, 'check')}).</p>`
  const cards = troubles.map((line) => html`<${Trouble} line=${line} />`)
  const open = view.news.needs?.length ? openMax.beforeNeeds : openMax.alone
  const more = cards.slice(open)
  return html`<section aria-labelledby="troubles">
    <h2 id="troubles">${counted(troubles.length, 'trouble')}${isStale && ', as last reported'}</h2>
    <ul>${cards.slice(0, open)}</ul>
    ${more.length > 0 && html`<details><summary>${more.length} more</summary><ul>${more}</ul></details>`}
  </section>`
}

/** @param {{ line: Line }} props */
function Trouble({ line: { about, state, says, mend } }) {
  return html`<li class=${`card trouble is-${state}`}>
    <p><strong><span class="kind">${titles[state]}</span> ${about}</strong>: <bdi>${says}</bdi></p>
    ${mend && html`<p class="advice"><span class="quiet">To mend it:</span> ${withCommands(mend)}</p>`}
  </li>`
}

/**
 * Advice is a command, or a sentence that quotes commands or ends in one.
 *
 * @param {string} advice
 */
function withCommands(advice) {
  return advice
    .split(/"(myelin [^"]+)"|(?<=^|: )(myelin [^;]+)/)
    .map((text, i) => (i % 3 === 0 || text === undefined ? text : html`<code>${text}</code>`))
}

/** @param {{ view: View }} props */
export function Checks({ view }) {
  const lines = view.news.health ?? []
  if (lines.length === 0) return null
  const names = [...new Set(lines.map(({ about }) => about))]
  return html`<section aria-labelledby="checks">
    <h2 id="checks">Checks</h2>
    <dl class="checks">
      ${names.map((name) => {
        const own = lines.filter(({ about }) => about === name)
        const well = own.filter(({ state }) => state === 'ok')
        const troubles = own.length - well.length
        return html`<div key=${name}>
          <dt>${name}</dt>
          ${troubles > 0 && html`<dd class="alarm">${counted(troubles, 'trouble')}, see the top</dd>`}
          ${well.map(({ says }) => html`<dd class="quiet"><bdi>${says}</bdi></dd>`)}
        </div>`
      })}
    </dl>
  </section>`
}
