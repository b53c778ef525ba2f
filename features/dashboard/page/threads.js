// The conversations of assistants. Their letters are loaded when a thread is opened.

/** @import { LetterText, ThreadLine } from '@myelin/assistants' */
/** @import { View } from './view.js' */

import { openThread } from './actions.js'
import { Age, counted, Fault, html } from './view.js'
import { Written } from './written.js'

/** @param {{ view: View }} props */
export function Threads({ view }) {
  const threads = view.news.threads ?? []
  if (threads.length === 0) return null
  return html`<section aria-labelledby="threads">
    <h2 id="threads">Threads</h2>
    <ul class="rows">
      ${threads.map((thread) => html`<${Thread} key=${thread.id} thread=${thread} view=${view} />`)}
    </ul>
  </section>`
}

/** @param {{ thread: ThreadLine, view: View }} props */
function Thread({ thread, view }) {
  const { id, subject, between, letters, lastMs } = thread
  const loaded = view.threads[id]
  /** @param {ToggleEvent & { currentTarget: HTMLDetailsElement }} event */
  const toggle = (event) => event.currentTarget.open && void openThread(id)
  return html`<li>
    <details onToggle=${toggle}>
      <summary>
        <span class="task" dir="auto">${subject}</span>
        <span class="quiet">${between.join(', ')}</span>
        <span class="count">${counted(letters, 'letter')}</span>
        <${Age} view=${view} atMs=${lastMs} />
      </summary>
      ${
        loaded === undefined
          ? html`<p class="quiet">Loading</p>`
          : html`<ol class="letters">
              ${loaded.map((letter) => html`<${Letter} key=${letter.id} letter=${letter} view=${view} />`)}
            </ol>`
      }
      ${
        loaded !== undefined &&
        loaded.length < letters &&
        html`<button type="button" onClick=${() => openThread(id)}>Show new letters</button>`
      }
      <${Fault} about=${`thread-${id}`} view=${view} />
    </details>
  </li>`
}

/** @param {{ letter: LetterText, view: View }} props */
function Letter({ letter, view }) {
  const { from, isHuman, sentMs, framed, changes } = letter
  return html`<li class=${isHuman ? 'person' : ''}>
    <p><bdi>${from}</bdi> <${Age} view=${view} atMs=${sentMs} /></p>
    <${Written} text=${bodyOf(framed)} changes=${changes} />
  </li>`
}

/**
 * What the author wrote. In the frame for models, each line of it begins with a mark.
 *
 * @param {string} framed
 */
function bodyOf(framed) {
  const lines = framed.split('\n')
  // The subject of another owner has such a mark, too.
  const body = lines.slice(lines.findLastIndex((line) => !line.startsWith('| ')) + 1)
  return body.map((line) => line.slice(2)).join('\n')
}
