// Finds how the values of columns are distributed over all sites. It asks only how many rows lie up to some points,
// and for moments, so every answer is a sum.

import { numberMax } from '../limits.ts'
import type { Sum } from '../questions.ts'
import type { View } from './column-profile.ts'
import { askViews } from './view-questions.ts'

export interface Distribution {
  /** The rows that have a value. */
  readonly rows: number
  /** A number such as -999 that stands apart from all others, or 0. The other figures leave it out. */
  readonly marker: number
  /** In rising order, and at even steps between the tails. */
  readonly quantiles: readonly number[]
  /** Missing if nearly all values are equal. */
  readonly range: readonly [number, number] | undefined
  /** The rows outside the range. For the mean and the deviation, they are cut to it. */
  readonly outliers: number
  readonly mean: number
  readonly deviation: number
}

/** A quantile lies above `low`, and up to `high`. */
interface Bracket {
  readonly rank: number
  low: number
  high: number
}

const steps = 16
/** The share of the rows beyond the first quantile, and beyond the last one. */
const tailShare = 0.02
const markers = [-99, -999, -9_999, -99_999, -999_999, 999, 9_999, 99_999, 999_999, 9_999_999]
/** How far beyond the outer quantiles a range may end, in multiples of the distance between them. */
const reaches = Array.from({ length: 10 }, (_, power) => 4 ** power)
export const endless: number = 2 * numberMax
const bisectionsMax = 64

/** The values of the column `target` are what the model is for, so they are changed only on stronger signs. */
export async function findDistributions(
  sum: Sum,
  asked: readonly View[],
  target: number,
): Promise<Distribution[]> {
  const views = await findMarkers(sum, asked, target)
  const whole = views.map((view) => [view, [endless]] as const)
  const counts = await askViews(sum, 'ranks', whole)
  const marked = views.map((view, at) => ({ view, rows: counts[at]![0]! }))
  const quantiles = await findQuantiles(sum, marked, (rows) => Math.ceil(tailShare * rows))
  // In a column that is nearly all zeros, the few other values set the range.
  const flat = [...quantiles.keys()].filter((at) => quantiles[at]![0] === quantiles[at]![steps])
  const wider = await findQuantiles(
    sum,
    flat.map((at) => marked[at]!),
    () => 2,
  )
  for (const [index, at] of flat.entries()) quantiles[at] = wider[index]!
  const ends = quantiles.map((own) => {
    const [low, high] = [own[0]!, own.at(-1)!]
    return [
      ...reaches.map((reach) => low - reach * (high - low)),
      ...reaches.map((reach) => high + reach * (high - low)),
    ]
  })
  const ranks = await askViews(
    sum,
    'ranks',
    views.map((view, at) => [view, ends[at]!]),
  )
  const ranges = marked.map(({ view, rows }, at) =>
    rangeOf(ends[at]!, ranks[at]!, { rows, isTarget: view.column === target }),
  )
  const centres = quantiles.map((own) => own[steps / 2]!)
  const moments = await askViews(
    sum,
    'moments',
    views.map((view, at) => [view, [centres[at]!, ...(ranges[at]!.range ?? [-endless, endless])]]),
  )
  return moments.map(([rows = 0, total = 0, squares = 0], at) => {
    const offset = total / Math.max(1, rows)
    const mean = centres[at]! + offset
    const deviation = Math.sqrt(Math.max(0, squares / Math.max(1, rows) - offset ** 2))
    const found = { rows, marker: views[at]!.marker, quantiles: quantiles[at]!, ...ranges[at]! }
    return { ...found, mean, deviation: deviation > 1e-12 * Math.abs(mean) ? deviation : 0 }
  })
}

/** A marker occurs several times, and no other value reaches a third of it. A target's is negative. */
async function findMarkers(sum: Sum, views: readonly View[], target: number) {
  const points = [...markers.flatMap((marker) => [marker - 1e-6, marker, marker / 3]), endless]
  const ranks = await askViews(
    sum,
    'ranks',
    views.map((view) => [view, points]),
  )
  return views.map((view, index) => {
    const rows = ranks[index]!.at(-1)!
    for (const [at, marker] of view.isDate ? [] : markers.entries()) {
      const [below = 0, upTo = 0, third = 0] = ranks[index]!.slice(3 * at)
      const count = upTo - below
      const isApart =
        marker < 0 ? count === third : count === rows - third && view.column !== target
      if (isApart && count > 1 && count < rows) return { ...view, marker }
    }
    return view
  })
}

/** Bisects all quantiles at once, and no further than the bins need. */
async function findQuantiles(
  sum: Sum,
  columns: readonly { readonly view: View; readonly rows: number }[],
  tailOf: (rows: number) => number,
): Promise<number[][]> {
  const all = columns.map(({ rows }) => {
    const tail = rows < 20 ? 0 : tailOf(rows)
    const rankOf = (step: number) => 1 + tail + Math.round((step / steps) * (rows - 1 - 2 * tail))
    return Array.from(
      { length: steps + 1 },
      (_, step): Bracket => ({ rank: rankOf(step), low: -endless, high: endless }),
    )
  })
  for (let turn = 0; turn < bisectionsMax; turn += 1) {
    const open = all.map((brackets) => brackets.filter((one) => !isNarrow(one, brackets)))
    const ranks = await askViews(
      sum,
      'ranks',
      columns.map(({ view }, at) => [view, open[at]!.map(middleOf)]),
    )
    for (const [column, brackets] of open.entries())
      for (const [at, bracket] of brackets.entries())
        bracket[ranks[column]![at]! >= bracket.rank ? 'high' : 'low'] = middleOf(bracket)
  }
  return all.map((brackets) => brackets.map(roundestIn))
}

function isNarrow({ low, high }: Bracket, all: readonly Bracket[]): boolean {
  const gaps = all
    .map((other) => Math.max(other.low - high, low - other.high))
    .filter((gap) => gap >= 0)
  const enough = gaps.length > 0 ? Math.min(...gaps) / 16 : 0
  return high - low <= Math.max(enough, 1e-14 * Math.abs(high), 4 / numberMax)
}

/** Finds the sign first, then the order of magnitude, and then the digits. */
function middleOf({ low, high }: Bracket): number {
  if (low < 0 && high > 0) return 0
  const sizeOf = (end: number) => Math.max(Math.abs(end), 1 / numberMax)
  return Math.sign(low + high) * Math.sqrt(sizeOf(low) * sizeOf(high))
}

function roundestIn({ low, high }: Bracket): number {
  if (low < 0 && high >= 0) return 0
  for (let digits = 1; digits < 17; digits += 1) {
    const value = Number(((low + high) / 2).toPrecision(digits))
    if (value > low && value <= high) return value
  }
  return high
}

/** A long tail has values all along it, and wrong cells lie beyond a gap. So the range ends at the first gap. */
function rangeOf(
  ends: readonly number[],
  ranks: readonly number[],
  { rows, isTarget }: { readonly rows: number; readonly isTarget: boolean },
): Pick<Distribution, 'outliers' | 'range'> {
  const { length } = reaches
  if (!(ends[0]! < ends[length]!)) return { range: undefined, outliers: 0 }
  const [gap, outliersMax] = isTarget ? [2, Math.max(2, rows / 200)] : [1, rows]
  const endOf = (beyond: readonly number[]) =>
    beyond.findIndex(
      (count, at) => at === length - 1 || (count === beyond[at + gap] && count <= outliersMax),
    )
  const low = endOf(ranks.slice(0, length))
  const high = length + endOf(ranks.slice(length).map((rank) => rows - rank))
  return { range: [ends[low]!, ends[high]!], outliers: ranks[low]! + rows - ranks[high]! }
}
