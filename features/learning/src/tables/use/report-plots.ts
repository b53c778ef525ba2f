// The plots of a report as SVG.

import { cutText, escapeMarkup, printable } from '@myelin/command'
import type { TableReport } from '../table-report.ts'
import { metricName, metricText } from './report-facts.ts'

const width = 720
/** The room for names at the left, and for figures at the right. */
const [left, right] = [170, 80]
const nameLengthMax = 20

export const plotStyle = `
:root { color-scheme: light dark; --ink: #1f2933; --line: #cbd2d9; --paper: #fff }
@media (prefers-color-scheme: dark) { :root { --ink: #e4e7eb; --line: #3e4c59; --paper: #14191f } }
svg { font: 14px system-ui, sans-serif; fill: var(--ink) }
line { stroke: var(--line) }
polyline { fill: none; stroke: #2186eb; stroke-width: 2.5 }
.together { fill: #2186eb }
.alone { fill: #9aa5b1 }
.lacking { fill: #e8590c }
.end { text-anchor: end }
.middle { text-anchor: middle }`

/** Two bars for each site, from 0. Returns undefined if no site has the metric. */
export function sitesPlot({ sites }: TableReport, metric: string): string | undefined {
  const bars = sites
    .filter(({ together, alone }) => (together ?? alone) !== undefined)
    .flatMap((site, at) =>
      (['together', 'alone'] as const).flatMap((kind, place) => {
        const value = site[kind]?.metrics[metric] ?? Number.NaN
        const y = 30 + 52 * at + 20 * place
        return Number.isFinite(value)
          ? [{ name: site.name, kind, value, y, top: 30 + 52 * at }]
          : []
      }),
    )
  if (bars.length === 0) return undefined
  const most = metric === 'rmse' ? Math.max(...bars.map(({ value }) => value)) || 1 : 1
  const names = new Map(bars.map(({ top, name }) => [top, name]))
  const parts = bars.flatMap(({ name, kind, value, y }) => {
    // A model that is worse than the mean has an R² below 0, and gets only its figure.
    const length = shareOf(value, 0, most) * (width - left - right)
    const figure = metricText(metric, value)
    return [
      shape(
        'rect',
        { class: kind, x: left, y, width: length, height: 18 },
        `${name}, ${kind}: ${figure}`,
      ),
      text({ x: left + length + 6, y: y + 14 }, figure),
    ]
  })
  const legend = ['together', 'alone'].flatMap((kind, at) => [
    shape('rect', { class: kind, x: left + 110 * at, y: 4, width: 12, height: 12 }, kind),
    text({ x: left + 110 * at + 18, y: 15 }, kind),
  ])
  const labels = [...names].map(([top, name]) =>
    text({ class: 'end', x: left - 10, y: top + 24 }, shortName(name)),
  )
  const title = `${metricName(metric)} of each site, together and alone`
  return picture(title, bars.at(-1)!.top + 48, [...legend, ...labels, ...parts])
}

/** A line over the rounds. Returns undefined if no round has the metric. */
export function roundsPlot({ rounds }: TableReport, metric: string): string | undefined {
  const measured = rounds.filter(({ metrics }) => Number.isFinite(metrics[metric]))
  const points = measured.map(({ metrics, ...round }) => ({ ...round, value: metrics[metric]! }))
  if (points.length === 0) return undefined
  return linePlot(metricName(metric), points, (value) => metricText(metric, value))
}

/** Figures by round, for any training. */
export function linePlot(
  name: string,
  measured: readonly { round: number; value: number; missing?: readonly string[] }[],
  textOf: (value: number) => string,
): string {
  const values = measured.map(({ value }) => value).sort((a, b) => a - b)
  const [least = 0, most = 0] = [values[0], values.at(-1)]
  const [first, last] = [measured[0]?.round ?? 0, measured.at(-1)?.round ?? 1]
  const [from, to, bottom] = [right, width - 20, 230]
  const down = (value: number) => bottom - shareOf(value, least, most) * (bottom - 30)
  const spots = measured.map(({ round, value, missing = [] }) => ({
    cx: from + shareOf(round, first, last) * (to - from),
    cy: down(value),
    class: missing.length === 0 ? 'together' : 'lacking',
    title: `round ${round}: ${textOf(value)}${missing.length === 0 ? '' : `, without ${missing.join(', ')}`}`,
  }))
  const grid = [...new Set([least, least / 2 + most / 2, most])].flatMap((value) => [
    shape('line', { x1: from, x2: to, y1: down(value), y2: down(value) }),
    text({ class: 'end', x: from - 10, y: down(value) + 5 }, textOf(value)),
  ])
  const points = spots.map(({ cx, cy }) => `${cx.toFixed(1)},${cy.toFixed(1)}`).join(' ')
  return picture(`${name} by round`, bottom + 36, [
    text({ x: from, y: 15 }, name),
    ...grid,
    text({ x: from, y: bottom + 26 }, `round ${first}`),
    text({ class: 'end', x: to, y: bottom + 26 }, `round ${last}`),
    shape('polyline', { points }),
    ...spots.map(({ title, ...spot }) => shape('circle', { ...spot, r: 4 }, title)),
  ])
}

/** A row for each true class and a column for each prediction. Returns undefined without a matrix. */
export function confusionPlot({ schema: { target }, quality }: TableReport): string | undefined {
  const matrix = quality?.confusion
  if (matrix === undefined || target.kind !== 'classes') return undefined
  const { classes } = target
  const side = Math.min(64, (width - left - right) / classes.length)
  const bottom = 10 + side * classes.length
  const cells = classes.flatMap((actual, row) => {
    const counts = matrix[row] ?? []
    const all = counts.reduce((sum, count) => sum + count, 0)
    return classes.flatMap((predicted, column) => {
      const [count, x, y] = [counts[column] ?? 0, left + column * side, 10 + row * side]
      const opacity = 0.06 + 0.6 * (all > 0 ? count / all : 0)
      const size = Math.min(14, (1.6 * side) / `${count}`.length)
      const title = `${actual}, predicted as ${predicted}: ${count}`
      return [
        shape(
          'rect',
          { class: 'together', x, y, width: side - 1, height: side - 1, opacity },
          title,
        ),
        text(
          { class: 'middle', x: x + side / 2, y: y + side / 2 + 4, 'font-size': size },
          `${count}`,
        ),
      ]
    })
  })
  const labels = classes.flatMap((label, at) => {
    const middle = (at + 0.5) * side
    const transform = `translate(${(left + middle).toFixed(1)} ${(bottom + 14).toFixed(1)}) rotate(-45)`
    return [
      text({ class: 'end', x: left - 10, y: middle + 15 }, shortName(label)),
      text({ class: 'end', transform }, shortName(label)),
    ]
  })
  const longest = Math.max(...classes.map((label) => shortName(label).length))
  return picture('Confusion matrix', bottom + 30 + 7 * longest, [...cells, ...labels])
}

/** Where a value lies in a range, from 0 to 1. */
function shareOf(value: number, least: number, most: number): number {
  const share = (value - least) / (most - least)
  return Number.isNaN(share) ? 0.5 : Math.max(0, Math.min(1, share))
}

function shortName(name: string): string {
  return cutText(printable(name), nameLengthMax)
}

type Attributes = Readonly<Record<string, string | number>>

function picture(title: string, height: number, parts: readonly string[]): string {
  const attributes = {
    viewBox: `0 0 ${width} ${Math.ceil(height)}`,
    role: 'img',
    'aria-label': title,
  }
  return element('svg', attributes, `\n${parts.join('\n')}\n`)
}

function shape(name: string, attributes: Attributes, title?: string): string {
  const tip = title === undefined ? '' : element('title', {}, escapeMarkup(printable(title)))
  return element(name, attributes, tip)
}

function text(attributes: Attributes, content: string): string {
  return element('text', attributes, escapeMarkup(content))
}

function element(name: string, attributes: Attributes, markup: string): string {
  const written = Object.entries(attributes).map(
    ([key, value]) =>
      ` ${key}="${typeof value === 'number' ? Number(value.toFixed(2)) : escapeMarkup(value)}"`,
  )
  return `<${name}${written.join('')}>${markup}</${name}>`
}
