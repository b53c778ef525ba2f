// The latest minutes of some metrics, as small lines.

/** @import { View } from './view.js' */

import { html } from './view.js'

/** How often the agent sends metrics, in s. */
const everyS = 2
const width = 120
const height = 28

/** @type {readonly { name: string, title: string, show: (value: number) => string }[]} */
const shown = [
  { name: 'myelin_peers', title: 'Sessions', show: String },
  { name: 'myelin_messages', title: 'Messages', show: (value) => `${round(value)}/s` },
  { name: 'myelin_wire_bytes', title: 'Traffic', show: (value) => `${bytes(value)}/s` },
  { name: 'myelin_mails', title: 'Stored mail', show: String },
  {
    name: 'myelin_security_events',
    title: 'Security events',
    show: (value) => `${round(value)}/s`,
  },
]

/** @param {{ view: View }} props */
export function Metrics({ view }) {
  const { metrics = {} } = view.news
  const lines = shown.flatMap(({ name, title, show }) => {
    const metric = metrics[name]
    const values = view.history[name]
    if (metric === undefined || values === undefined) return []
    const drawn = metric.kind === 'counter' ? ratesOf(values) : values
    return [{ name, title, drawn, now: show(drawn.at(-1) ?? 0) }]
  })
  if (lines.length === 0) return null
  return html`<section aria-labelledby="metrics">
    <h2 id="metrics">Activity</h2>
    <dl class="metrics">
      ${lines.map(
        ({ name, title, drawn, now }) => html`<div key=${name}>
          <dt>${title}</dt>
          <dd>${now}</dd>
          <svg viewBox=${`0 0 ${width} ${height}`} aria-hidden="true" preserveAspectRatio="none">
            <polyline points=${pointsOf(drawn)} />
          </svg>
        </div>`,
      )}
    </dl>
  </section>`
}

/** @param {readonly number[]} totals */
function ratesOf(totals) {
  return totals.slice(1).map((total, i) => Math.max(0, total - (totals[i] ?? 0)) / everyS)
}

/** @param {readonly number[]} values */
function pointsOf(values) {
  // At the top, a flat line would look like a rule between two rows.
  const isFlat = values.every((value) => value === values[0])
  const high = Math.max(1e-9, ...values) * (isFlat ? 2 : 1)
  const step = width / Math.max(1, values.length - 1)
  return values
    .map((value, i) => `${round(i * step)},${round(height - 2 - (value / high) * (height - 4))}`)
    .join(' ')
}

/** @param {number} value */
function round(value) {
  return Math.round(value * 10) / 10
}

/** @param {number} value */
function bytes(value) {
  if (value < 1024) return `${Math.round(value)} B`
  return value < 1024 ** 2 ? `${round(value / 1024)} KiB` : `${round(value / 1024 ** 2)} MiB`
}
