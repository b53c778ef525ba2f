// Decides what a column holds, from its name and its histogram with noise. Pure.

import type { ReadingRules } from '@myelin/tables'
import { daySeconds } from '../cells/dates.ts'
import { distinctMax } from '../limits.ts'
import { anyUnit } from '../schema.ts'
import { type ColumnFacts, type ColumnKind, dateKindOf, openMark } from './column-kinds.ts'
import { namesId, namesPeriod } from './column-names.ts'
import {
  buckets,
  dateBucketOf,
  dateForms,
  edgesOf,
  firstNumberBucket,
  signWeight,
} from './magnitudes.ts'

export interface NoisyColumn {
  readonly name: string
  readonly read: ColumnKind
  /** The rows without a value, or 0 if they are too few to be seen. */
  readonly gaps: number
  /** Where nearly all values lie. The radius is 0 if they cannot be seen, or are no numbers. */
  readonly centre: number
  readonly radius: number
  readonly hasTime?: boolean
  /** The edges of bins, for a column with a long tail. */
  readonly edges?: readonly number[] | undefined
}

export interface HistogramFacts {
  readonly rows: number
  /** A lower count may be noise. */
  readonly clear: number
  readonly rules: ReadingRules
}

interface Histogram extends Pick<ColumnFacts, 'declared' | 'name'> {
  readonly counts: Float64Array
  readonly isTarget: boolean
}

const yearSeconds = 365.25 * daySeconds
/** From 1930 to 2070. */
const dateRange = { centre: 30 * yearSeconds, radius: 70 * yearSeconds }

export function noisyColumnOf(
  { name, declared, counts, isTarget }: Histogram,
  { rows, clear, rules }: HistogramFacts,
): NoisyColumn {
  const seen = (...some: number[]) =>
    some.reduce((sum, at) => sum + (counts[at]! > clear ? counts[at]! : 0), 0)
  const sizes = [...counts.keys()].slice(firstNumberBucket).filter((at) => seen(at) > 0)
  const [numbers, texts, blanks] = [
    seen(...sizes, buckets.ambiguous),
    seen(buckets.text),
    seen(buckets.blank),
  ]
  const [plain = 0, onlyFirst = 0, onlySecond = 0, ambiguous = 0] = dateForms.map((form) =>
    seen(dateBucketOf(form, false), dateBucketOf(form, true)),
  )
  const dates = plain + onlyFirst + onlySecond + ambiguous
  const base = { name, gaps: seen(buckets.empty) + blanks + texts, centre: 0, radius: 0 }
  const isOpen = declared === undefined && !isTarget
  if (isOpen && dates > numbers + texts) {
    const hasTime = seen(...dateForms.map((form) => dateBucketOf(form, true))) > 0
    const read = dateKindOf({ onlyFirst, onlySecond, ambiguous }, rules, { skipsTexts: texts > 0 })
    return { ...base, ...dateRange, hasTime, read }
  }
  const isText = texts > 0 || (numbers === 0 && blanks + dates > 0) || (isOpen && namesId(name))
  if (declared === 'category' || (isText && declared === undefined)) {
    const isDistinct =
      counts[buckets.distinct]! > Math.max(0.75 * clear, (signWeight * distinctMax) / 4)
    return { ...base, read: { kind: isDistinct && !isTarget ? 'id' : 'category' } }
  }
  // Half of the values in a random order exceed the one before.
  const isRising =
    counts[buckets.rises]! > Math.max(0.9 * signWeight * rows, 0.5 * signWeight * rows + clear)
  if (isOpen && isRising && !namesPeriod(name)) return { ...base, read: { kind: 'id' } }
  // A refusal must not come from noise.
  if (seen(buckets.ambiguous) > 1.5 * clear) return { ...base, read: openMark }
  const { decimal } = rules
  const read = {
    kind: 'number',
    rules: { unit: anyUnit, ...(decimal && { decimal }), ...(declared && { skipsTexts: true }) },
  } as const
  if (sizes.length === 0) return { ...base, read }
  const [low, high] = [edgesOf(sizes[0]!)[0], edgesOf(sizes.at(-1)!)[1]]
  const edges = tailEdges(sizes, counts)
  return { ...base, read, edges, centre: (low + high) / 2, radius: 0.75 * (high - low) || 1 }
}

/**
 * One weight cannot fit values of several orders of magnitude, so such a column gets bins at its quantiles. They come
 * from the histogram, which is paid for. For other columns, bins would mostly add noise.
 */
function tailEdges(sizes: readonly number[], counts: Float64Array): number[] | undefined {
  const total = sizes.reduce((sum, at) => sum + counts[at]!, 0)
  const quantiles = [0.02, 0.25, 0.5, 0.75, 0.98].map((share) => {
    let [left, index] = [share * total, 0]
    for (; left > counts[sizes[index]!]!; index += 1) left -= counts[sizes[index]!]!
    const [low] = edgesOf(sizes[index]!)
    return low * 4 ** (left / counts[sizes[index]!]!)
  })
  const isLong = quantiles[0]! >= 0 && quantiles[2]! > 0 && quantiles[4]! > 10 * quantiles[2]!
  return isLong ? quantiles : undefined
}
