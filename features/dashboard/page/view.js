// What the parts of the page share: the state, the template function, and words for times.

/** @import { PageState } from '@myelin/dashboard' */
/** @import { LetterText } from '@myelin/assistants' */

import htm from 'htm'
import { h } from 'preact'

export const html = htm.bind(h)

/**
 * @typedef {object} View
 * @property {Partial<PageState>} news The latest value of each part.
 * @property {number} skewMs The clock of the agent minus that of this browser.
 * @property {'opening' | 'open' | 'lost' | 'signed-out'} connection
 * @property {string} notice Read aloud by screen readers.
 * @property {Record<string, string>} faults Why an action failed, by what it was about.
 * @property {Record<string, string>} outcomes What the last action has done, by its section, for a while.
 * @property {Set<string>} busy What is being sent.
 * @property {Set<string>} settled What the person has just decided, until the agent leaves it out.
 * @property {number} acts Counts the changes that are not news.
 * @property {Record<string, readonly LetterText[]>} threads The threads that have been opened.
 * @property {Record<string, number[]>} history The latest values of each metric.
 */

/** @type {WeakMap<object, { inputs: readonly unknown[], part: unknown }>} */
const kept = new WeakMap()

/**
 * Draws a part of the page again only if something that it shows has changed.
 *
 * @param {object} key Names the part.
 * @param {readonly unknown[]} inputs
 * @param {() => unknown} draw
 */
export function keep(key, inputs, draw) {
  const last = kept.get(key)
  if (last?.inputs.every((input, i) => input === inputs[i])) return last.part
  const part = draw()
  kept.set(key, { inputs, part })
  return part
}

/**
 * The time since a moment: `now`, `5 min`, `2 h` or `4 d`.
 *
 * @param {View} view
 * @param {number} atMs
 */
export function age(view, atMs) {
  const minutes = Math.max(0, Math.round((Date.now() + view.skewMs - atMs) / 60_000))
  if (minutes < 1) return 'now'
  if (minutes < 60) return `${minutes} min`
  return minutes < 2880 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 1440)} d`
}

/** @param {{ view: View, atMs: number }} props */
export function Age({ view, atMs }) {
  const written = new Date(atMs)
  return html`<time class="quiet" datetime=${written.toISOString()} title=${written.toLocaleString()}
    >${age(view, atMs)}</time
  >`
}

/** @param {{ about: string, view: View }} props */
export function Fault({ about, view }) {
  const fault = view.faults[about]
  return fault === undefined ? null : html`<p class="fault" role="alert">${fault}</p>`
}

/** @param {{ of: string, view: View }} props */
export function Outcome({ of, view }) {
  const outcome = view.outcomes[of]
  return outcome === undefined ? null : html`<p class="quiet outcome">${outcome}</p>`
}

/** @param {{ agent: string, name: string }} named */
export function nameOf({ agent, name }) {
  return name || `…${agent.slice(-8)}`
}

/**
 * @param {number} count
 * @param {string} one
 * @param {string} [many]
 */
export function counted(count, one, many = `${one}s`) {
  return `${count} ${count === 1 ? one : many}`
}
