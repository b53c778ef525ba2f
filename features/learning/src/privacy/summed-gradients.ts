// Gradients as whole numbers, which members of a secure aggregation can sum with noise in them. Each member
// adds a part of the noise. The parts are so large that the quorum, without which there is no sum, has enough.
//
// Behind the gradient stands the number of examples that were not cut off, less half of them. So the limit can
// follow the gradients (Andrew et al. 2021, "Differentially Private Learning with Adaptive Clipping").

import { err, ok, type Random, type Result } from '@myelin/base'
import type { NoisyStep } from './noisy-descent.ts'
import type { SkellamSteps } from './skellam.ts'
import { SkellamNoise } from './skellam-noise.ts'

/** The sum of the gradients of many examples. */
export interface ClippedGradient {
  readonly sum: Float64Array
  /** How many examples had a gradient that was not cut off. */
  readonly short: number
}

/** What one more example that is not cut off counts, beside a gradient at the limit. */
const countShare = 0.1
/** The most that an example changes, with its part in the count, in units of the limit. */
export const exampleReach = Math.sqrt(1 + (countShare / 2) ** 2)

/** So many values belong to the sum of the gradients of a network. */
export function summedValues(parameters: number): number {
  return parameters + 1
}

/** Rounding to more than so many steps would no longer save noise. */
const scaleMax = 2 ** 14

/** The whole number that stands for a gradient at the limit, so that all examples together stay below 2^31. */
function gradientScale(examples: number): number {
  return Math.min(scaleMax, 2 ** Math.floor(Math.log2(2 ** 30 / examples)))
}

/** What the sum of one round tells about an example. */
export function sumCost(parameters: number, examples: number): Omit<SkellamSteps, 'noise'> {
  const scale = gradientScale(examples) * exampleReach
  return { steps: 1, scale, values: summedValues(parameters) }
}

/** How the members of a sum hide their examples. */
export interface SumPrivacy {
  readonly clip: number
  /** The noise in the sum, as in `SkellamSteps`. */
  readonly noise: number
  /** The examples of all members. */
  readonly examples: number
  /** How many members there are in every sum. */
  readonly quorum: number
}

/** The gradient in units of the limit, and what stands behind it. */
export function countedGradient(
  { sum, short }: ClippedGradient,
  examples: number,
  clip: number,
): Float64Array {
  const values = new Float64Array(summedValues(sum.length))
  for (let at = 0; at < sum.length; at += 1) values[at] = sum[at]! / clip
  values[sum.length] = countShare * (short - examples / 2)
  return values
}

/** Reads a sum of counted gradients in which there is noise. */
export function readCounted(values: Float64Array, examples: number, clip: number): NoisyStep {
  return {
    gradient: values.subarray(0, -1).map((value) => (value * clip) / examples),
    shortShare: values.at(-1)! / countShare / examples + 0.5,
  }
}

/** Writes a gradient with a part of the noise. The last word is the number of examples. */
export function hideGradient(
  gradient: ClippedGradient,
  examples: number,
  { privacy, random }: { readonly privacy: SumPrivacy; readonly random: Random },
): Uint32Array {
  const { clip, noise, quorum } = privacy
  const scale = gradientScale(privacy.examples)
  const part = new SkellamNoise(random, (noise * scale * exampleReach) ** 2 / quorum)
  const values = countedGradient(gradient, examples, clip)
  const words = new Uint32Array(values.length + 1)
  // Words are numbers modulo 2^32, and so are negative ones.
  for (let at = 0; at < values.length; at += 1)
    words[at] = Math.round(values[at]! * scale) + part.next()
  words[values.length] = examples
  return words
}

/** Reads the sum of what members have written. Refuses one that no members who keep to the rules would give. */
export function readNoisySum(
  words: Uint32Array,
  { clip, noise, examples: all }: Omit<SumPrivacy, 'quorum'>,
  examplesMin = 1,
): Result<NoisyStep, 'sum_examples_invalid' | 'sum_out_of_range'> {
  const examples = words.at(-1)!
  if (examples < Math.max(1, examplesMin) || examples > all) return err('sum_examples_invalid')
  const scale = gradientScale(all)
  const numbers = new Int32Array(words.buffer, words.byteOffset, words.length - 1)
  const values = Float64Array.from(numbers, (one) => one / scale)
  const norm = Math.sqrt(values.reduce((sum, one) => sum + one * one, 0))
  // All members together add less than twice the noise, and round by less than 1. The norm of normal numbers exceeds
  // the root of their number by 10 with a chance below 2^-64.
  const noiseNorm = (2 * noise + 1) * (Math.sqrt(values.length) + 10)
  if (norm > exampleReach * (examples + noiseNorm)) return err('sum_out_of_range')
  return ok(readCounted(values, examples, clip))
}
