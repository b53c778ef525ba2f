// The dashboard: troubles and what needs the person first, and then what the agent and its assistants do.

/** @import { PageState } from '@myelin/dashboard' */
/** @import { View } from './view.js' */

import { render } from 'preact'
import { changed, connectionIs, drawWith, take, view } from './actions.js'
import { enter, readNews, SignedOut } from './agent.js'
import { Assistants } from './assistants.js'
import { Checks, Troubles } from './health.js'
import { Leases } from './leases.js'
import { Machines } from './machines.js'
import { Mail } from './mail.js'
import { Mesh } from './mesh.js'
import { Metrics } from './metrics.js'
import { Needs } from './needs.js'
import { NoticeOffer, notify } from './notices.js'
import { Sections } from './sections.js'
import { Threads } from './threads.js'
import { html, keep } from './view.js'
import { Work } from './work.js'

const retryMs = 1000
const retryMsMax = 15_000
/** Ages are shown in minutes. */
const ageMs = 20_000

const states = {
  opening: 'connecting',
  open: 'connected',
  lost: 'the agent does not answer',
  'signed-out': 'signed out',
}

/**
 * @param {(props: { view: View }) => unknown} Part
 * @param {readonly (keyof PageState)[]} shown
 */
function part(Part, shown) {
  const inputs = [view.acts, view.connection, ...shown.map((name) => view.news[name])]
  return keep(Part, inputs, () => html`<${Part} view=${view} />`)
}

function Page() {
  const { connection, news, notice } = view
  if (connection === 'signed-out')
    return html`<main class="signed-out">
      <h1>Signed out</h1>
      <p>${notice}</p>
      <p>For a new link, run <code>myelin dashboard</code>.</p>
    </main>`
  const { owner, self } = news
  const machine = news.machine || self?.name
  return html`<a class="skip" href="#needs">Skip to what needs you</a>
    <header class="top">
      <h1>${machine ? html`<bdi>${machine}</bdi>` : 'Myelin'}</h1>
      ${owner && html`<span class="quiet">of <bdi>${owner}</bdi></span>`}
      ${self && html`<span class="quiet">Myelin ${self.version}</span>`}
      <span class=${`connection ${connection}`} role="status">${states[connection]}</span>
    </header>
    <p class="hidden" role="status">${notice}</p>
    ${news.hasAssistants !== undefined && html`<${Parts} />`}`
}

/** Without assistants, the agent itself takes the wide column. */
function Parts() {
  const { hasAssistants } = view.news
  const assistants = part(Assistants, ['assistants', 'threads', 'hasAssistants'])
  const checks = part(Checks, ['health'])
  const machines = part(Machines, ['machines', 'peers', 'refused', 'isApproving', 'hasAssistants'])
  return html`<main>
    <div>
      ${part(Troubles, ['health', 'needs'])} ${part(Needs, ['needs', 'health', 'sections'])}
      ${hasAssistants && html`<${NoticeOffer} />`} ${part(Mail, ['mail'])}
      ${hasAssistants ? [assistants, part(Threads, ['threads'])] : html`<div class="own">${checks} ${machines}</div>`}
    </div>
    <div class="beside">
      ${part(Work, ['work'])} ${part(Sections, ['sections'])} ${hasAssistants && machines}
      ${part(Leases, ['leases'])} ${part(Mesh, ['mesh'])} ${hasAssistants && checks}
      ${part(Metrics, ['metrics'])} ${!hasAssistants && assistants}
    </div>
  </main>`
}

drawWith(() => render(html`<${Page} />`, document.body))
setInterval(changed, ageMs)
changed()
await follow()

async function follow() {
  let waitMs = retryMs
  for (;;) {
    try {
      await enter()
      await readNews((news) => {
        waitMs = retryMs
        take(news)
        if (news.needs !== undefined) notify(news.needs)
      })
    } catch (error) {
      if (error instanceof SignedOut) {
        view.notice = error.message
        return connectionIs('signed-out')
      }
    }
    connectionIs('lost')
    await new Promise((resolve) => setTimeout(resolve, waitMs))
    waitMs = Math.min(retryMsMax, 2 * waitMs)
  }
}
