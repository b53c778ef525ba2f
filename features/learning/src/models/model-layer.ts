// What a layer of a model is. It is made for the size of its inputs, so that it knows its parameters; a pass has
// the memory for a batch.

import type { SeededRandom } from '../seeded-random.ts'
import type { Backend } from './backend.ts'

/** The dimensions of one example: `[256]`, or channels, height and width of a picture, or places and width of a text. */
export type Size = readonly number[]

/** A tensor that is learned. */
export interface Parameter {
  /** Its name in PyTorch, such as `weight`. */
  readonly name: string
  /**
   * Its dimensions in PyTorch. Here, a matrix is stored the other way round, with a row for each input; the
   * dimensions behind the first one are then those of the inputs.
   */
  readonly shape: readonly number[]
  readonly isMatrix?: boolean
  /** Returns its first values. */
  first(random: SeededRandom): number
}

/** A layer for inputs of a certain size. */
export interface ModelLayer {
  /** The size of its outputs. */
  readonly size: Size
  /** In the order in which they are stored. */
  readonly parameters: readonly Parameter[]
  /** The multiplications for one example. */
  readonly work: number
  /** The values that it keeps for one example, besides its outputs. */
  readonly kept?: number
  open(rowsMax: number, backend: Backend): LayerPass
}

/**
 * A layer with memory for a batch. `weights` and `gradient` are those of the layer only. What the methods return
 * is overwritten by the next call.
 */
export interface LayerPass {
  /** The inputs have to stay as they are until `backward` has returned. */
  forward(weights: Float32Array, input: Float32Array, rows: number): Float32Array
  /**
   * Adds to `gradient`, and returns the gradient of the inputs. `delta` is the gradient of the outputs. The first layer
   * needs none for its inputs, and gets `isFirst`.
   */
  backward(
    weights: Float32Array,
    delta: Float32Array,
    rows: number,
    gradient: Float32Array,
    isFirst: boolean,
  ): Float32Array
}

/** The number of values of an example. */
export function valuesOf(size: Size): number {
  return size.reduce((product, one) => product * one, 1)
}

/** A matrix with He's first values, for units that ReLU follows (He et al. 2015). */
export function matrixParameter(name: string, shape: readonly number[]): Parameter {
  const deviation = Math.sqrt(2 / valuesOf(shape.slice(1)))
  return { name, shape, isMatrix: true, first: (random) => deviation * random.normal() }
}

export function constantParameter(name: string, length: number, value: number): Parameter {
  return { name, shape: [length], first: () => value }
}

/** Writes a matrix of `rows` rows to `target`, column by column. */
export function turn(
  matrix: Float32Array,
  rows: number,
  columns: number,
  target: Float32Array,
): Float32Array {
  for (let row = 0; row < rows; row += 1)
    for (let column = 0; column < columns; column += 1)
      target[column * rows + row] = matrix[row * columns + column]!
  return target
}
