// Lines over rounds or time. Their values are also there as a table, for the keyboard and for screen readers.

import type { ViewBlock } from '@myelin/feature'
import type { VNode } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import Plot from 'uplot'
import { changed } from '../store.ts'
import { numberText } from '../words.ts'
import { Table } from './table.tsx'

export type ChartProps = Pick<
  Extract<ViewBlock, { kind: 'chart' }>,
  'axis' | 'isFromZero' | 'x' | 'series' | 'title'
>

const height = 190
const colourCount = 6
const dark = matchMedia('(prefers-color-scheme: dark)')
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 4 })

dark.addEventListener('change', changed)

export function Chart({
  axis,
  isFromZero = axis === 'time',
  x,
  series,
  title = 'Chart',
}: ChartProps): VNode {
  const figure = useRef<HTMLDivElement>(null)
  const plot = useRef<Plot>(undefined)
  const [pointed, setPointed] = useState<number | null>(null)
  const [isListed, setListed] = useState(false)
  const names = series.map(({ name }) => name).join('\n')
  useEffect(() => {
    const place = figure.current?.querySelector<HTMLElement>('.plot')
    if (!figure.current || !place) return undefined
    const made = new Plot(optionsFor(figure.current, { axis, isFromZero, setPointed }), [[]], place)
    const sizes = new ResizeObserver(() => made.setSize({ width: place.clientWidth, height }))
    sizes.observe(place)
    plot.current = made
    return () => {
      sizes.disconnect()
      made.destroy()
    }
  }, [axis, names, dark.matches])
  useEffect(() => {
    plot.current?.setData([[...x], ...series.map(({ y }) => [...y])])
  }, [x, series, dark.matches])
  const place = (value = 0): string =>
    axis === 'time' ? new Date(value).toLocaleTimeString() : `${axis} ${numberText(value)}`
  return (
    <div ref={figure} class="chart">
      <div class="plot" role="img" aria-label={`${title} by ${axis}`} />
      <ul class="legend">
        {series.map(({ name, y }, at) => {
          const value = pointed === null ? y.findLast((one) => one !== null) : y[pointed]
          return (
            <li key={name}>
              <span class={`swatch series-${at % colourCount}`} />
              <bdi>{name}</bdi>{' '}
              <strong>{typeof value === 'number' ? numberText(value) : '–'}</strong>
            </li>
          )
        })}
        <li class="quiet">{place(x[pointed ?? x.length - 1])}</li>
      </ul>
      <details onToggle={({ currentTarget }) => setListed(currentTarget.open)}>
        <summary class="quiet" aria-label={`Values of ${title}`}>
          Values
        </summary>
        {isListed && (
          <Table
            columns={[axis, ...series.map(({ name }) => name)]}
            rows={x
              .map((value, at) => ({
                key: String(value),
                cells: [place(value), ...series.map(({ y }) => y[at] ?? '')],
              }))
              .reverse()}
          />
        )}
      </details>
    </div>
  )
}

/** A canvas knows no style sheet, so the colours are read from the legend. */
function optionsFor(
  figure: HTMLElement,
  {
    axis,
    isFromZero,
    setPointed,
  }: {
    readonly axis: string
    readonly isFromZero: boolean
    setPointed(index: number | null): void
  },
): Plot.Options {
  const swatches = [...figure.querySelectorAll('.swatch')]
  const { color, borderTopColor } = getComputedStyle(figure.querySelector('.plot') ?? figure)
  const lines = { stroke: borderTopColor, width: 1 }
  const common = { stroke: color, grid: lines, ticks: { show: false }, font: '12px system-ui' }
  const isTime = axis === 'time'
  const wholeSteps = [0, 1, 2, 3, 4, 5, 6].flatMap((power) =>
    [1, 2, 5].map((one) => one * 10 ** power),
  )
  const clock = (ms: number, stepMs: number): string =>
    new Date(ms).toLocaleTimeString(undefined, { timeStyle: stepMs < 60_000 ? 'medium' : 'short' })
  return {
    width: figure.clientWidth,
    height,
    ms: 1,
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: {
      x: { time: isTime },
      y: {
        range: (_, low, high) =>
          isFromZero && low >= 0 ? [0, 1.1 * high || 1] : Plot.rangeNum(low, high, 0.1, true),
      },
    },
    axes: [
      {
        ...common,
        size: 28,
        space: isTime ? 90 : 50,
        ...(isTime
          ? { values: (_, all, _axis, _space, stepMs) => all.map((ms) => clock(ms, stepMs)) }
          : { incrs: wholeSteps }),
      },
      { ...common, size: 54, values: (_, all) => all.map((value) => compact.format(value)) },
    ],
    series: [
      {},
      ...swatches.map((one) => ({
        stroke: getComputedStyle(one).color,
        width: 2,
        spanGaps: !isTime,
      })),
    ],
    hooks: { setCursor: [({ cursor }) => setPointed(cursor.idx ?? null)] },
  }
}
