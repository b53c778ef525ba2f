// The state of the page, and everything that changes it. Each change draws the page again.

/** @import { Colleague } from '@myelin/assistants' */
/** @import { View } from './view.js' */
/** @import { News } from './agent.js' */

import { call, SignedOut } from './agent.js'

/** @type {View} */
export const view = {
  news: {},
  skewMs: 0,
  connection: 'opening',
  notice: '',
  faults: {},
  outcomes: {},
  busy: new Set(),
  settled: new Set(),
  acts: 0,
  threads: {},
  history: {},
}

/** How many values of a metric are drawn. */
const historyMax = 60
const outcomeMs = 15_000

let draw = () => {}
let isDrawing = false

/** @param {() => void} drawPage */
export function drawWith(drawPage) {
  draw = drawPage
}

/** Draws everything again, after a change that is not news. */
export function changed() {
  view.acts += 1
  drawSoon()
}

/** Draws with the next frame. A page in the background waits until it is seen. */
function drawSoon() {
  if (isDrawing) return
  isDrawing = true
  requestAnimationFrame(() => {
    isDrawing = false
    draw()
  })
}

/** @param {News} news */
export function take({ nowMs, ...parts }) {
  if (nowMs !== undefined) view.skewMs = nowMs - Date.now()
  view.connection = 'open'
  const assistants = parts.assistants && reuse(view.news.assistants ?? [], parts.assistants)
  view.news = { ...view.news, ...parts, ...(assistants && { assistants }) }
  for (const [name, { value }] of Object.entries(parts.metrics ?? {}))
    view.history[name] = [...(view.history[name] ?? []), value].slice(-historyMax)
  if (parts.needs !== undefined) {
    const ids = new Set(parts.needs.map(({ id }) => id))
    view.settled = new Set([...view.settled].filter((id) => ids.has(id)))
  }
  const { needs = [], health = [], machine, self } = view.news
  const count = needs.length + health.filter(({ state }) => state !== 'ok').length
  document.title = `${count === 0 ? '' : `(${count}) `}${machine || self?.name || ''} · Myelin`
  drawSoon()
}

/**
 * Keeps the assistants that have not changed, so that they are not drawn again.
 *
 * @param {readonly Colleague[]} old
 * @param {readonly Colleague[]} next
 */
function reuse(old, next) {
  const known = new Map(old.map((one) => [JSON.stringify(one), one]))
  return next.map((one) => known.get(JSON.stringify(one)) ?? one)
}

/** @param {View['connection']} connection */
export function connectionIs(connection) {
  view.connection = connection
  changed()
}

/**
 * Calls the agent for one thing on the page, such as a question. `nextTo` is the heading of the list
 * that the thing will vanish from, so that the keyboard stays near. `shownIn` is the section that shows the notice.
 *
 * @param {string} about
 * @param {string} name
 * @param {object} given
 * @param {{ notice?: string | ((value: any) => string), nextTo?: string, shownIn?: string }} [then]
 */
export async function act(about, name, given, { notice = '', nextTo, shownIn } = {}) {
  if (view.busy.has(about)) return undefined
  view.busy.add(about)
  delete view.faults[about]
  changed()
  try {
    const value = await call(name, given)
    view.notice = typeof notice === 'string' ? notice : notice(value)
    if (shownIn !== undefined) showOutcome(shownIn, view.notice)
    if (nextTo !== undefined) {
      view.settled.add(about)
      moveFocus(nextTo)
    }
    return value
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error)
    if (error instanceof SignedOut) {
      view.notice = message
      view.connection = 'signed-out'
    } else view.faults[about] = message
    return undefined
  } finally {
    view.busy.delete(about)
    changed()
  }
}

/** @param {string} id */
export async function openThread(id) {
  const letters = await act(`thread-${id}`, 'thread', { id })
  if (letters !== undefined) view.threads[id] = letters
  changed()
}

/**
 * @param {string} section
 * @param {string} outcome
 */
function showOutcome(section, outcome) {
  view.outcomes[section] = outcome
  setTimeout(() => {
    if (view.outcomes[section] === outcome) delete view.outcomes[section]
    changed()
  }, outcomeMs)
}

/** @param {string} id */
function moveFocus(id) {
  document.getElementById(id)?.focus({ preventScroll: true })
}
