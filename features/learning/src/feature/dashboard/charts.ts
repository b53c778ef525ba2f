// The charts of a training by round. Each has one series, because metrics differ in their scales.

import type { ViewBlock } from '@myelin/feature'
import { type PageTerms, pageOfList } from '@myelin/feature'
import { hasBudget } from '../learn/activity.ts'
import { isOwnModel } from '../learn/learn-options.ts'
import { metricOf, type TrainingRecord } from '../learn/training-record.ts'
import { mainMetric } from '../learn/training-view.ts'

const chartsPerPage = 12
const pointsMax = 300

type Point = readonly [round: number, value: number | null | undefined]

interface Chart {
  readonly id: string
  readonly title: string
  points(): readonly Point[]
}

export function chartsOf(record: TrainingRecord, place: PageTerms): ViewBlock[] {
  const { results, activity } = record
  const rounds = (activity?.rounds ?? []).filter(({ tookMs }) => tookMs !== undefined)
  const names = new Set(results.flatMap(({ metrics }) => Object.keys(metrics)))
  const first = ['loss', mainMetric(record) ?? ''].filter((name) => names.has(name))
  const metrics = [...new Set([...first, ...names])].map(
    (name): Chart => ({
      id: `metric ${name}`,
      title: name,
      points: () => results.map((result) => [result.round, metricOf(result, name)]),
    }),
  )
  // Workers on digits report their loss after the update, and the others within it.
  const losses: readonly Point[] = isOwnModel(record.options.model)
    ? results.map(({ round, loss }) => [round, loss])
    : rounds.map(({ round, lossSum, losses = 1 }) => [round, lossSum && lossSum / losses])
  const times = rounds.map(({ round, tookMs = 0 }): Point => [round, tookMs / 1000])
  const own = [
    { id: 'training-loss', title: 'training loss', points: () => losses },
    { id: 'seconds', title: 'seconds per round', points: () => times },
  ].map((chart) => (chart.points().some(isKnown) ? [chart] : []))
  const all = [...metrics.slice(0, 2), ...(own[0] ?? []), ...metrics.slice(2), ...(own[1] ?? [])]
  const { items, links } = pageOfList(all, { ...place, key: 'charts', size: chartsPerPage })
  const blocks = items.map((chart, at) => ({
    ...blockOf(chart),
    ...(at === items.length - 1 && links),
  }))
  if (metrics.length > 0) return blocks
  const empty = hasBudget(record)
    ? 'With this privacy budget, the sites report no metrics during the training.'
    : 'No round has a result yet.'
  return [{ id: 'no-metrics', kind: 'facts', title: 'Metrics', facts: [], empty }, ...blocks]
}

function blockOf({ id, title, points }: Chart): ViewBlock {
  const kept = thinned(points().filter(isKnown))
  const series = [{ name: title, y: kept.map(([, value]) => Number(value.toPrecision(5))) }]
  const x = kept.map(([round]) => round)
  return {
    id,
    title,
    kind: 'chart',
    axis: 'Round',
    isFromZero: id === 'seconds',
    x,
    series,
    isHalf: true,
  }
}

function isKnown(point: Point): point is readonly [number, number] {
  return Number.isFinite(point[1])
}

/** Keeps both ends, and the lowest and highest point of each stretch, so that a spike stays in sight. */
function thinned<Known extends readonly [number, number]>(points: Known[]): Known[] {
  if (points.length <= pointsMax) return points
  const size = Math.ceil(points.length / (pointsMax / 2 - 1))
  const kept = new Set([points[0], points.at(-1)])
  for (let at = 0; at < points.length; at += size) {
    const stretch = points.slice(at, at + size).sort((a, b) => a[1] - b[1])
    kept.add(stretch[0]).add(stretch.at(-1))
  }
  return points.filter((point) => kept.has(point))
}
