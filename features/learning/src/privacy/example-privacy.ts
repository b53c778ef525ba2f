// Steps of SGD that hide each example (Abadi et al. 2016, "Deep Learning with Differential Privacy",
// algorithm 1). A step samples each example by chance, cuts the gradient of each one off at a norm, and
// adds noise to the sum.
//
// The gradient of a dense layer for one example is the product of its input and its delta, so its norm
// is the product of their norms, and no gradient of a single example is ever computed.
//
// The weights come from a peer, which can choose them so that rounding or overflow singles out an example. So
// every trainer keeps two rules. An example whose gradient overflows counts as zero. And the noise is added to
// the sum before either of them touches a weight, which could round the noise away and keep the example.

import type { Random } from '@myelin/base'
import type { Layer } from '../layer.ts'
import type { SparseRows } from '../layer-kernels.ts'
import { gradientSquaresMax } from '../limits.ts'

/** How a training hides its examples. */
export interface ExamplePrivacy {
  /** The norm at which the gradient of an example is cut off. */
  readonly clip: number
  /** The standard deviation of the noise, divided by `clip`. */
  readonly noise: number
}

/** What a private step needs. */
export interface StepPrivacy extends ExamplePrivacy {
  /** The number of examples that a sample has on average. Its true size says something about the data. */
  readonly divisor: number
  readonly normal: { next(): number }
}

/** The most examples that a sample holds: more than that has a chance below 2^-64. */
export function sampleMax(batchSize: number, examples: number): number {
  return Math.min(examples, Math.ceil(batchSize + 10 * Math.sqrt(batchSize) + 50))
}

/**
 * Moves a sample to the beginning of `order`, and returns its size. Each example is in it with the
 * chance `batchSize / order.length`, independently of all others and of all earlier samples.
 */
export function drawSample(
  order: Uint32Array,
  { batchSize, sizeMax, random }: { batchSize: number; sizeMax: number; random: Random },
): number {
  const chances = new Uint32Array(random.fill(new Uint8Array(4 * order.length)).buffer)
  const limit = (batchSize / order.length) * 2 ** 32
  let size = 0
  for (let at = 0; at < order.length && size < sizeMax; at += 1) {
    if (chances[at]! >= limit) continue
    const example = order[at]!
    order[at] = order[size]!
    order[size] = example
    size += 1
  }
  return size
}

/**
 * The factor that cuts off a gradient with this sum of squares. It is 0 for a gradient that overflows; its values
 * have to be replaced by zeros then, since 0 times infinity is no number.
 */
export function clipScale(squares: number, clip: number): number {
  return squares <= gradientSquaresMax ? Math.min(1, clip / Math.sqrt(squares)) : 0
}

/** The sum of the squares of the gradient of a dense layer, from those of its inputs and of its delta. */
export function layerSquares(inputs: number, deltas: number): number {
  return inputs <= gradientSquaresMax ? inputs * deltas : Number.POSITIVE_INFINITY
}

/**
 * Scales the deltas of each row so that the norm of its gradient is at most `clip`. Returns how many rows were
 * short enough.
 */
export function clipRows(
  layers: readonly {
    readonly layer: Layer
    readonly input: SparseRows
    readonly delta: Float64Array
  }[],
  rows: number,
  clip: number,
): number {
  let short = 0
  for (let row = 0; row < rows; row += 1) {
    let squares = 0
    for (const { layer, input, delta } of layers) {
      // The bias has an input of 1.
      let inputs = 1
      for (let entry = input.starts[row]!; entry < input.starts[row + 1]!; entry += 1)
        inputs += input.values[entry]! ** 2
      let deltas = 0
      const base = row * layer.outputs
      for (let o = 0; o < layer.outputs; o += 1) deltas += delta[base + o]! ** 2
      squares += layerSquares(inputs, deltas)
    }
    const scale = clipScale(squares, clip)
    if (scale === 1) {
      short += 1
      continue
    }
    for (const { layer, input, delta } of layers) {
      const base = row * layer.outputs
      if (scale === 0) {
        input.values.fill(0, input.starts[row], input.starts[row + 1])
        delta.fill(0, base, base + layer.outputs)
      } else for (let o = 0; o < layer.outputs; o += 1) delta[base + o]! *= scale
    }
  }
  return short
}

/** Turns a sum of gradients that were cut off into a mean that hides each of them, in place. */
export function hideSum(sum: Float32Array, { clip, noise, divisor, normal }: StepPrivacy): void {
  for (let at = 0; at < sum.length; at += 1)
    sum[at] = (sum[at]! + noise * clip * normal.next()) / divisor
}
