// A histogram that fits any column, so that a survey with a budget needs no ranges from the user. The
// buckets of a column are: empty, text, and the numbers by their sign and their power of four.

import type { Cell } from '../table.ts'
import { numberedClassesMax } from './questions.ts'

const powerMin = -10
const powers = 32
export const emptyBucket = 0
export const textBucket = 1
const zeroBucket = 2 + powers
export const bucketsCount: number = zeroBucket + powers + 1
/** After all columns come the small whole numbers of the target, its other values, and the rows. */
export const tailLength: number = numberedClassesMax + 2

/** A row adds so much to each bucket of the target and the tail, since a training needs these most. */
export function targetWeight(columns: number): number {
  return Math.max(1, Math.sqrt(columns) / 3)
}

export function magnitudesSensitivity(columns: number): number {
  return Math.sqrt(columns - 1 + 3 * targetWeight(columns) ** 2)
}

export function bucketOf(cell: Cell): number {
  if (typeof cell !== 'number') return cell === null ? emptyBucket : textBucket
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

export function wholeBucketOf(cell: Cell): number {
  const isSmall = Number.isInteger(cell) && Number(cell) >= 0 && Number(cell) < numberedClassesMax
  return isSmall ? Number(cell) : numberedClassesMax
}
