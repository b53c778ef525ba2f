// A histogram that fits any column, so that a survey with a budget needs no ranges from the user. The
// buckets of a column are: kinds of texts, forms of dates, and the numbers by their sign and their power of four.

import type { Cell } from '@myelin/tables'
import { isBlankWord } from '../cells/amounts.ts'
import { numberedClassesMax } from '../limits.ts'

const powerMin = -10
const powers = 32
/** A cell is in one bucket. Besides, it can add `signWeight` to `rises` and to `distinct`, which show ids. */
export const buckets = { empty: 0, blank: 1, text: 2, ambiguous: 3, rises: 4, distinct: 5 } as const
export const signWeight = 0.2
export const dateForms = ['clear', 'onlyFirst', 'onlySecond', 'ambiguous'] as const
const firstDateBucket = Object.keys(buckets).length
export const firstNumberBucket: number = firstDateBucket + 2 * dateForms.length
const zeroBucket = firstNumberBucket + powers
export const bucketsCount: number = zeroBucket + powers + 1
/** After all columns come the small whole numbers of the target, its other values, and the rows. */
export const tailLength: number = numberedClassesMax + 2

/** A row adds so much to each bucket of the target and the tail, since a training needs these most. */
export function targetWeight(columns: number): number {
  return Math.max(1, Math.sqrt(columns) / 3)
}

export function magnitudesSensitivity(columns: number): number {
  return Math.sqrt((columns - 1) * (1 + 2 * signWeight ** 2) + 3 * targetWeight(columns) ** 2)
}

export function dateBucketOf(form: (typeof dateForms)[number], hasTime: boolean): number {
  return firstDateBucket + 2 * dateForms.indexOf(form) + Number(hasTime)
}

export function bucketOf(cell: number): number {
  if (cell === 0) return zeroBucket
  const power = Math.floor(Math.log2(Math.abs(cell)) / 2) - powerMin
  return zeroBucket + Math.sign(cell) * (1 + Math.max(0, Math.min(powers - 1, power)))
}

/** The lowest and the highest number of a bucket. */
export function edgesOf(bucket: number): readonly [number, number] {
  const steps = bucket - zeroBucket
  const near = Math.sign(steps) * 4 ** (Math.abs(steps) - 1 + powerMin)
  return steps < 0 ? [4 * near, near] : [near, 4 * near]
}

/** `01` and `unknown` are in no bucket, because they may be classes beside numbered ones. */
export function wholeBucketOf(cell: Cell): number | undefined {
  if (typeof cell === 'string' && (/^0\d+$/.test(cell) || isBlankWord(cell))) return undefined
  const isSmall = Number.isInteger(cell) && Number(cell) >= 0 && Number(cell) < numberedClassesMax
  return isSmall ? Number(cell) : numberedClassesMax
}
