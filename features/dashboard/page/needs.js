// What waits for the person: questions of assistants, and letters that may not go on by themselves.

/** @import { Need } from '@myelin/assistants' */
/** @import { View } from './view.js' */

import { act } from './actions.js'
import { troublesOf } from './health.js'
import { Age, Fault, html } from './view.js'
import { Written } from './written.js'

/** @type {Record<Need['kind'], { title: string, allow: string, refuse: string }>} */
const kinds = {
  question: { title: 'Question', allow: '', refuse: '' },
  stranger: { title: 'New contact', allow: 'Accept', refuse: 'Refuse' },
  pause: { title: 'Paused', allow: 'Let them go on', refuse: 'Stop here' },
  approval: { title: 'Leaves this machine', allow: 'Send', refuse: 'Do not send' },
}

/** @param {{ view: View }} props */
export function Needs({ view }) {
  const needs = (view.news.needs ?? []).filter(({ id }) => !view.settled.has(id))
  const asking = (view.news.sections ?? []).flatMap(({ title, tables }) => {
    const count = tables.flatMap(({ rows }) => rows).filter(({ question }) => question).length
    return count === 0 ? [] : { title, count }
  })
  const total = asking.reduce((sum, { count }) => sum + count, needs.length)
  const isOvershadowed = total === 0 && troublesOf(view).length > 0
  const none = isOvershadowed ? 'No question waits' : 'Nothing needs you'
  const title = total === 0 ? none : `Needs you (${total})`
  return html`<section class="needs" aria-labelledby="needs">
    <h2 id="needs" tabindex="-1" class=${isOvershadowed ? 'hidden' : ''}>${title}</h2>
    ${needs.map((need) => html`<${NeedCard} key=${need.id} need=${need} view=${view} />`)}
    ${asking.map(({ title, count }) => html`<p>${count === 1 ? '1 question waits' : `${count} questions wait`} under ${title}.</p>`)}
  </section>`
}

/** @param {{ need: Need, view: View }} props */
function NeedCard({ need, view }) {
  const { id, kind, from, text, changes, isNote, reason, sinceMs, fingerprint } = need
  const title = isNote ? 'Letter' : kinds[kind].title
  return html`<article class=${`card ${kind}`} aria-labelledby=${`from-${id}`}>
    <header>
      <h3 id=${`from-${id}`}><span class="kind">${title}</span> <bdi>${from}</bdi></h3>
      <${Age} view=${view} atMs=${sinceMs} />
    </header>
    <${Written} text=${text} changes=${changes} />
    ${reason && html`<p class="quiet">${reason}</p>`}
    ${fingerprint && html`<p class="quiet">Fingerprint <code>${fingerprint}</code>. Ask that person to compare it with <code>myelin team list</code>.</p>`}
    ${kind === 'question' ? Answers({ need, view }) : Decision({ need, view })}
    <${Fault} about=${id} view=${view} />
  </article>`
}

/** @param {{ need: Need, view: View }} props */
function Answers({ need, view }) {
  const { id, from, choices } = need
  const isBusy = view.busy.has(id)
  /** @param {string} text */
  const answer = (text) =>
    act(id, 'answer', { id, text }, { notice: `Answered ${from}`, nextTo: 'needs' })
  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  const submit = (event) => {
    event.preventDefault()
    const text = String(new FormData(event.currentTarget).get('text')).trim()
    if (text !== '') void answer(text)
  }
  const dismiss = () =>
    act(id, 'decide', { id, isAllowed: true }, { notice: `Dismissed ${from}`, nextTo: 'needs' })
  return html`<div class="row" role="group" aria-label="Answers">
      ${choices.map(
        (choice) =>
          html`<button type="button" disabled=${isBusy} onClick=${() => answer(choice)} dir="auto">
            ${choice}
          </button>`,
      )}
    </div>
    <form class="row" onSubmit=${submit}>
      <textarea
        name="text"
        rows="1"
        required
        dir="auto"
        aria-label=${`Answer to ${from}`}
        placeholder=${choices.length > 0 ? 'Or write an answer' : 'Write an answer'}
        onKeyDown=${submitByKey}
      ></textarea>
      <button disabled=${isBusy}>Answer</button>
      <button type="button" disabled=${isBusy} onClick=${dismiss} aria-label=${`Dismiss ${from}`}>
        Dismiss
      </button>
    </form>`
}

/** @param {{ need: Need, view: View }} props */
function Decision({ need, view }) {
  const { id, kind, from } = need
  const { allow, refuse } = kinds[kind]
  const isBusy = view.busy.has(id)
  /** @param {boolean} isAllowed */
  const decide = (isAllowed) => {
    const notice = `${isAllowed ? allow : refuse}: ${from}`
    return act(id, 'decide', { id, isAllowed }, { notice, nextTo: 'needs' })
  }
  return html`<div class="row">
    <button type="button" disabled=${isBusy} onClick=${() => decide(true)}>${allow}</button>
    <button type="button" disabled=${isBusy} onClick=${() => decide(false)}>${refuse}</button>
  </div>`
}

/**
 * Enter sends, as in a chat, and Shift+Enter begins a new line.
 *
 * @param {KeyboardEvent & { currentTarget: HTMLTextAreaElement }} event
 */
export function submitByKey(event) {
  if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return
  event.preventDefault()
  event.currentTarget.form?.requestSubmit()
}
