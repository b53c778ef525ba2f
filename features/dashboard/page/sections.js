// The sections that features add to the page: tables of what was changed last.

/** @import { View } from './view.js' */

import { act } from './actions.js'
import { Age, Fault, html, Outcome } from './view.js'

/** @param {{ view: View }} props */
export function Sections({ view }) {
  return (view.news.sections ?? []).map(
    (section) => html`<${Section} key=${section.name} section=${section} view=${view} />`,
  )
}

/** @param {{ section: NonNullable<View['news']['sections']>[number], view: View }} props */
function Section({ section: { name: feature, title, tables }, view }) {
  if (tables.length === 0) return null
  return html`<section aria-labelledby=${feature}>
    <h2 id=${feature}>${title}</h2>
    <${Outcome} of=${feature} view=${view} />
    ${tables.map(
      ({ id, name, rows }) => html`<table key=${id} class="entries">
        <caption>
          <bdi>${name}</bdi> <span class="quiet">${rows.length === 0 ? 'is empty' : ''}</span>
        </caption>
        <tbody>
          ${rows.map(
            ({ key, value, by, atMs, question }) => html`<tr key=${question ?? key}>
              <th scope="row"><bdi>${key}</bdi></th>
              <td>
                <bdi>${value}</bdi>
                <div class="quiet">
                  <bdi>${by}</bdi>${atMs === undefined ? '' : html`, <${Age} view=${view} atMs=${atMs} />`}
                </div>
                ${question && html`<${Answer} ...${{ feature, question, view }} to=${key} />`}
              </td>
            </tr>`,
          )}
        </tbody>
      </table>`,
    )}
  </section>`
}

/** @param {{ feature: string, question: string, to: string, view: View }} props */
function Answer({ feature, question, to, view }) {
  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  const submit = async (event) => {
    event.preventDefault()
    const form = event.currentTarget
    const given = { feature, question, text: String(new FormData(form).get('text')).trim() }
    const then = { notice: `Sent to ${to}`, shownIn: feature }
    if ((await act(question, 'answerRow', given, then)) !== undefined) form.reset()
  }
  return html`<form class="row" onSubmit=${submit}>
      <textarea name="text" rows="1" required dir="auto" aria-label=${`Answer to ${to}`}></textarea>
      <button disabled=${view.busy.has(question)}>Send</button>
    </form>
    <${Fault} about=${question} view=${view} />`
}
