// Turns changes of weights into whole numbers that can be summed modulo 2^32, and sums back into a
// mean. Each member multiplies its change by its share of `examplesMax`, so that members count by
// their examples although the server does not learn the number of any of them. The last word of a
// vector is the number of examples.
//
// Fractions are rounded up or down by chance, with the mean where the value is, so that rounding
// errors cancel out in the sum.

import { err, ok, type Random, type Result } from '@myelin/base'
import { wordsOf } from './masks.ts'

/** How the values of one aggregation are written. */
export interface ValueScale {
  /** Changes are cut off at this distance from 0. */
  readonly range: number
  /** The most examples that a member counts for. */
  readonly examplesMax: number
  /** The most vectors that are summed. */
  readonly members: number
}

/** The mean of the changes. */
export interface MeanChange {
  readonly change: Float64Array
  /** How many examples all members have together. */
  readonly examples: number
}

/** The number of words for so many values. */
export function wordsFor(values: number): number {
  return values + 1
}

/** The values 0 to this are in use, so that the sum of all members stays below 2^32. */
function levelMax(members: number): number {
  return Math.floor((2 ** 32 - 1) / members)
}

/** Cuts a change off. One that is no number counts as none, so that it sets no member apart. */
export function withinRange(change: number, range: number): number {
  return Number.isNaN(change) ? 0 : Math.min(range, Math.max(-range, change))
}

/** Writes the change of a member that trained on so many examples. */
export function quantise(
  change: Float32Array | Float64Array,
  examples: number,
  { scale, random }: { readonly scale: ValueScale; readonly random: Random },
): Uint32Array {
  const { range, examplesMax, members } = scale
  const top = levelMax(members)
  const counted = Math.min(examples, examplesMax)
  const share = counted / examplesMax
  const words = wordsOf(random.fill(new Uint8Array(4 * wordsFor(change.length))))
  for (let at = 0; at < change.length; at += 1) {
    const clipped = withinRange(change[at]!, range) * share
    const chance = words[at]! / 2 ** 32
    words[at] = Math.min(top, Math.floor(((clipped + range) / (2 * range)) * top + chance))
  }
  words[change.length] = counted
  return words
}

/** Why a sum is not that of members that kept to the rules. */
export type SumFault = 'sum_examples_invalid' | 'sum_out_of_range'

/** Reads the sum of the vectors of `vectors` members. */
export function meanOfSum(
  sum: Uint32Array,
  vectors: number,
  { range, examplesMax, members }: ValueScale,
): Result<MeanChange, SumFault> {
  const top = levelMax(members)
  const examples = sum.at(-1) ?? 0
  if (examples < vectors || examples > vectors * examplesMax) return err('sum_examples_invalid')
  const shares = examples / examplesMax
  // A mean of changes is within their range, but for the rounding of each member.
  const changeMax = range * (1 + (4 * vectors) / top / shares)
  const change = new Float64Array(sum.length - 1)
  for (let at = 0; at < change.length; at += 1) {
    if (sum[at]! > vectors * top) return err('sum_out_of_range')
    change[at] = ((sum[at]! * 2 * range) / top - vectors * range) / shares
    if (Math.abs(change[at]!) > changeMax) return err('sum_out_of_range')
  }
  return ok({ change, examples })
}
