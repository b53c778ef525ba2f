// A dense layer as the diagonals of its matrix (Halevi and Shoup 2014; for matrices that are not square, Juvekar,
// Vaikuntanathan and Chandrakasan 2018). Pure.

import { type Layout, periodOf, rowsOf, stride } from './layout.ts'

export interface DenseLayer {
  readonly inputs: number
  readonly outputs: number
  /** One row for each input. */
  readonly matrix: Float32Array
  readonly biases: Float32Array
}

/** One layer, or two with squares between them. */
export interface Circuit {
  readonly layout: Layout
  readonly layers: readonly DenseLayer[]
}

export function diagonalCount({ inputs, outputs }: DenseLayer): number {
  return periodOf(Math.min(inputs, outputs))
}

/**
 * The factors for the inputs once they are turned by `index % stride` blocks. The product is turned by the rest of
 * `index` afterwards, so the factors are turned back by as much.
 */
export function diagonalSlots(layout: Layout, layer: DenseLayer, index: number): Float64Array {
  const { inputs, outputs, matrix } = layer
  const before = index % stride
  return slotsOf(layout, (block) => {
    const from = (block + before) % periodOf(inputs)
    const to = (block + layout.width - (index - before)) % periodOf(outputs)
    return from < inputs && to < outputs ? matrix[from * outputs + to]! : 0
  })
}

export function biasSlots(layout: Layout, { outputs, biases }: DenseLayer): Float64Array {
  return slotsOf(layout, (block) => biases[block % periodOf(outputs)] ?? 0)
}

function slotsOf(layout: Layout, valueAt: (block: number) => number): Float64Array {
  const rows = rowsOf(layout)
  const slots = new Float64Array(layout.width * rows)
  for (let block = 0; block < layout.width; block += 1)
    slots.fill(valueAt(block), block * rows, (block + 1) * rows)
  return slots
}
