// Mail that has not arrived: what waits in the outbox, and dead letters.

/** @import { ConsoleMail } from '@myelin/dashboard' */
/** @import { View } from './view.js' */

import { act, changed } from './actions.js'
import { Age, counted, Fault, html, nameOf, Outcome } from './view.js'

/** The dead letter whose deletion waits for a second click. */
let doomed = 0

/** @param {{ view: View }} props */
export function Mail({ view }) {
  const { outbox = [], deadLetters = [], deadLetterCount = 0 } = view.news.mail ?? {}
  const isEmpty = outbox.length === 0 && deadLetters.length === 0
  if (isEmpty && view.outcomes.mail === undefined) return null
  const hidden = deadLetterCount - deadLetters.length
  return html`<section aria-labelledby="mail">
    <h2 id="mail" tabindex="-1">Undelivered mail</h2>
    <${Outcome} of="mail" view=${view} />
    <ul class="rows">
      ${outbox.map((one) => html`<${Waiting} key=${one.agent} waiting=${one} view=${view} />`)}
      ${deadLetters.map((one) => html`<${DeadLetter} key=${one.number} letter=${one} view=${view} />`)}
    </ul>
    ${hidden > 0 && html`<p class="quiet">${hidden} more: <code>myelin dead-letters</code></p>`}
  </section>`
}

/** @param {{ waiting: ConsoleMail['outbox'][number], view: View }} props */
function Waiting({ waiting, view }) {
  const { agent, messages, reason } = waiting
  const [about, name] = [`outbox ${agent}`, nameOf(waiting)]
  const notice = `The mail for ${name} is tried again. It stays listed until it arrives.`
  const retry = () => act(about, 'retryOutbox', { to: agent }, { notice, shownIn: 'mail' })
  return html`<li class="item">
    <div>
      <span class="name">${counted(messages, 'mail waits', 'mails wait')} for <bdi>${name}</bdi></span>
      <p class="quiet"><bdi>${reason}</bdi></p>
      <${Fault} about=${about} view=${view} />
    </div>
    <button type="button" class="small" disabled=${view.busy.has(about)} onClick=${retry} aria-label=${`Try now for ${name}`}>
      Try now
    </button>
  </li>`
}

/** @param {{ letter: ConsoleMail['deadLetters'][number], view: View }} props */
function DeadLetter({ letter, view }) {
  const { number, side, type, reason, atMs } = letter
  const about = `dead letter ${number}`
  const isBusy = view.busy.has(about)
  /**
   * @param {string} call
   * @param {string} done
   */
  const end = (call, done) =>
    act(
      about,
      call,
      { number },
      { notice: `Dead letter ${number} ${done}.`, shownIn: 'mail', nextTo: 'mail' },
    )
  const retry = () => end('retryDeadLetter', `is back in the ${side === 'in' ? 'inbox' : 'outbox'}`)
  /** @param {number} next */
  const doom = (next) => {
    doomed = next
    changed()
  }
  const isDoomed = doomed === number
  const verb = isDoomed ? 'Delete for good' : 'Delete'
  return html`<li class="item">
    <div>
      <span class="name">Dead letter ${number} ${side === 'in' ? 'from' : 'to'} <bdi>${nameOf(letter)}</bdi></span>
      ${' '}<span class="quiet"><bdi>${type}</bdi>, </span><${Age} view=${view} atMs=${atMs} />
      <p class="quiet"><bdi>${reason}</bdi></p>
      <${Fault} about=${about} view=${view} />
    </div>
    <button type="button" class="small" disabled=${isBusy} onClick=${retry} aria-label=${`Retry ${about}`}>Retry</button>
    <button
      type="button"
      class=${isDoomed ? 'small grave' : 'small'}
      disabled=${isBusy}
      onClick=${() => (isDoomed ? end('deleteDeadLetter', 'is deleted') : doom(number))}
      onBlur=${() => isDoomed && doom(0)}
      aria-label=${`${verb}: ${about}`}
    >
      ${verb}
    </button>
  </li>`
}
