// The assistants of all machines, by what they do at the moment.

/** @import { Colleague, Presence } from '@myelin/assistants' */
/** @import { View } from './view.js' */

import { act } from './actions.js'
import { submitByKey } from './needs.js'
import { Age, counted, Fault, html, keep } from './view.js'

/** @type {readonly (readonly [Presence, string])[]} */
const groups = [
  ['working', 'Working'],
  ['idle', 'Idle'],
  ['away', 'Away'],
]

/** `agent-2` stands before `agent-10`. */
const byName = new Intl.Collator(undefined, { numeric: true })

/** @param {{ view: View }} props */
export function Assistants({ view }) {
  const assistants = view.news.assistants ?? []
  if (!view.news.hasAssistants)
    return html`<section aria-labelledby="assistants">
      <h2 id="assistants">Assistants</h2>
      <p class="quiet">None uses this agent, and those of other machines cannot write to you here.</p>
      <button type="button" class="small" onClick=${() => act('assistants', 'overview', {})}>
        Receive their letters
      </button>
      <${Fault} about="assistants" view=${view} />
    </section>`
  if (assistants.length === 0)
    return html`<section aria-labelledby="assistants">
      <h2 id="assistants">Assistants</h2>
      <p>None has joined yet. Run <code>myelin connect</code> to let your coding agent take part.</p>
    </section>`
  const lastLetters = new Map(
    [...(view.news.threads ?? [])]
      .reverse()
      .flatMap((thread) =>
        thread.between.map((address) => /** @type {const} */ ([address, thread])),
      ),
  )
  return html`<section aria-labelledby="assistants">
    <h2 id="assistants">${counted(assistants.length, 'assistant')}</h2>
    ${groups.map(([presence, title]) => {
      const members = assistants
        .filter((one) => one.presence === presence)
        .sort((a, b) => byName.compare(a.address, b.address))
      if (members.length === 0) return null
      return html`<details key=${presence} open=${presence !== 'away'}>
        <summary><h3>${title} (${members.length})</h3></summary>
        <ul class="rows">
          ${members.map((one) => {
            const last = lastLetters.get(one.address)?.subject
            return keep(
              one,
              [view.acts, last],
              () => html`<${Assistant} key=${one.id} assistant=${one} view=${view} last=${last} />`,
            )
          })}
        </ul>
      </details>`
    })}
  </section>`
}

/** @param {{ assistant: Colleague, view: View, last?: string }} props */
function Assistant({ assistant, view, last }) {
  const { address, client, project, task, seenMs, unread, presence } = assistant
  const [name, machine] = address.split('@')
  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  const write = async (event) => {
    event.preventDefault()
    const form = event.currentTarget
    const text = String(new FormData(form).get('text')).trim()
    if (text === '') return
    const notice = `Sent to ${address}`
    if ((await act(address, 'write', { to: address, text }, { notice })) !== undefined) form.reset()
  }
  return html`<li class=${presence}>
    <details>
      <summary>
        <span class="name"><bdi>${name}</bdi><span class="quiet">@<bdi>${machine}</bdi></span></span>
        <span class="quiet">${[client, project].filter(Boolean).join(' in ')}</span>
        <span class="task" dir="auto">${task}</span>
        ${unread > 0 && html`<span class="count">${unread} unread</span>`}
        <${Age} view=${view} atMs=${seenMs} />
      </summary>
      ${last && html`<p>Last letter: <span dir="auto">${last}</span></p>`}
      <form class="row" onSubmit=${write}>
        <textarea
          name="text"
          rows="1"
          required
          dir="auto"
          aria-label=${`Letter to ${address}`}
          placeholder="Write a letter"
          onKeyDown=${submitByKey}
        ></textarea>
        <button disabled=${view.busy.has(address)}>Send</button>
      </form>
      <${Fault} about=${address} view=${view} />
    </details>
  </li>`
}
