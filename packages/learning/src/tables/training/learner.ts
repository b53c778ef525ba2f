// Computes the losses and gradients of a linear model, or of one with a hidden layer, for slices of rows.
// The loss is the cross-entropy for classes, and half the squared error for a number.

import type { Layer } from '../../layer.ts'
import { turn } from '../../models/model-layer.ts'
import { vectorBackend } from '../../models/vector-backend.ts'
import { layersOf, parameterCount } from '../../network.ts'
import { inputCount, inputsOf, outputCount, type TableSchema } from '../schema.ts'
import type { Activation } from '../table-model.ts'
import { sliceRows } from './row-store.ts'

export function shapeOf(
  schema: TableSchema,
  { hidden, hasBins }: { readonly hidden: number; readonly hasBins?: boolean },
): number[] {
  const inputs = hasBins
    ? inputCount(schema)
    : schema.inputs.reduce((sum, column) => sum + inputsOf(column), 0)
  return [inputs, ...(hidden === 0 ? [] : [hidden]), outputCount(schema)]
}

/** How the gradient of each row is bounded. */
export interface Clip {
  readonly norm: number
  /**
   * Rows of a rare class have the largest gradients, so clipping lowers its probability. With this, each row is
   * scaled as if it had the largest possible error, whatever its class.
   */
  readonly isUnbiased: boolean
}

export interface Slice {
  readonly inputs: Float32Array
  /** The place of each class, or each scaled number. */
  readonly targets: Float32Array
  readonly count: number
}

export class Learner {
  readonly weights: Float32Array
  /** For each row of the last slice. */
  readonly losses: Float64Array = new Float64Array(sliceRows)
  readonly #layers: readonly Layer[]
  /** What each layer gives. The last one ends up with the derivative of the loss. */
  readonly #outputs: readonly Float32Array[]
  readonly #scratch: Float32Array
  /** With the activation `square`: the hidden values before it. */
  readonly #roots: Float32Array | undefined

  constructor(shape: readonly number[], activation: Activation = 'relu') {
    this.weights = new Float32Array(parameterCount(shape))
    this.#layers = layersOf(shape)
    this.#outputs = this.#layers.map(({ outputs }) => new Float32Array(sliceRows * outputs))
    this.#scratch = new Float32Array(this.weights.length + sliceRows * shape[1]!)
    this.#roots = activation === 'square' ? new Float32Array(sliceRows * shape[1]!) : undefined
  }

  /** After `measure`: each probability or number of each row, less what it should be. */
  get errors(): Float32Array {
    return this.#outputs.at(-1)!
  }

  measure({ inputs, targets, count }: Slice): void {
    const { weights } = this
    let a = inputs
    for (const [index, { inputs: inner, outputs, matrixAt, biasAt }] of this.#layers.entries()) {
      const out = this.#outputs[index]!
      const b = weights.subarray(matrixAt)
      vectorBackend.multiply({ a, b, out, rows: count, inner, columns: outputs })
      const isHidden = index < this.#layers.length - 1
      const roots = this.#roots
      const low = isHidden && roots === undefined ? 0 : -Infinity
      for (let row = 0, at = 0; row < count; row += 1)
        for (let unit = 0; unit < outputs; unit += 1, at += 1)
          out[at] = Math.max(low, out[at]! + weights[biasAt + unit]!)
      if (isHidden && roots !== undefined)
        for (let at = 0; at < count * outputs; at += 1) {
          roots[at] = out[at]!
          out[at]! *= out[at]!
        }
      a = out
    }
    const { outputs } = this.#layers.at(-1)!
    for (let row = 0; row < count; row += 1)
      if (outputs > 1) this.#softmax(a, row, outputs, targets[row]!)
      else {
        a[row]! -= targets[row]!
        this.losses[row] = a[row]! ** 2 / 2
      }
  }

  /** Adds the gradient of each row to `sum`. Only a linear model can clip them. */
  addGradients(slice: Slice, sum: Float64Array, clip?: Clip): void {
    this.measure(slice)
    const { count } = slice
    const [first, second] = this.#layers as readonly [Layer, Layer?]
    let deltas = this.#outputs.at(-1)!
    if (clip !== undefined) cutOff(slice, deltas, first, clip)
    if (second !== undefined) {
      const hidden = this.#outputs[0]!
      this.#addLayer(second, { a: hidden, b: deltas, count }, sum)
      const matrix = this.weights.subarray(second.matrixAt, second.biasAt)
      const b = turn(matrix, second.inputs, second.outputs, this.#scratch)
      const out = this.#scratch.subarray(this.weights.length)
      const sizes = { rows: count, inner: second.outputs, columns: second.inputs }
      vectorBackend.multiply({ a: deltas, b, out, ...sizes })
      const roots = this.#roots
      for (let at = 0; at < count * second.inputs; at += 1)
        out[at]! *= roots === undefined ? Math.sign(hidden[at]!) : 2 * roots[at]!
      deltas = out
    }
    this.#addLayer(first, { a: slice.inputs, b: deltas, count }, sum)
  }

  #addLayer(
    { inputs, outputs, matrixAt, biasAt }: Layer,
    { a, b, count }: { readonly a: Float32Array; readonly b: Float32Array; readonly count: number },
    sum: Float64Array,
  ): void {
    const out = this.#scratch
    const sizes = { rows: inputs, inner: count, columns: outputs }
    vectorBackend.multiply({ a, b, out, ...sizes, isTurned: true })
    for (let at = 0; at < inputs * outputs; at += 1) sum[matrixAt + at]! += out[at]!
    for (let row = 0, at = 0; row < count; row += 1)
      for (let unit = 0; unit < outputs; unit += 1, at += 1) sum[biasAt + unit]! += b[at]!
  }

  #softmax(values: Float32Array, row: number, classes: number, target: number): void {
    const from = row * classes
    let best = from
    for (let at = from + 1; at < from + classes; at += 1) if (values[at]! > values[best]!) best = at
    const highest = values[best]!
    const behind = highest - values[from + target]!
    let total = 0
    for (let at = from; at < from + classes; at += 1) {
      values[at] = Math.exp(values[at]! - highest)
      total += values[at]!
    }
    for (let at = from; at < from + classes; at += 1) values[at]! /= total
    values[from + target]! -= 1
    this.losses[row] = Math.log(total) + behind
  }
}

/** A row whose gradient overflows counts as zero, or the coordinator could choose weights that reveal it. */
function cutOff({ inputs, count }: Slice, deltas: Float32Array, layer: Layer, clip: Clip): void {
  const squaresOf = (values: Float32Array) => values.reduce((sum, one) => sum + one * one, 0)
  for (let row = 0; row < count; row += 1) {
    const own = deltas.subarray(row * layer.outputs, (row + 1) * layer.outputs)
    const input = inputs.subarray(row * layer.inputs, (row + 1) * layer.inputs)
    const norm = Math.sqrt(
      Math.max(squaresOf(own), clip.isUnbiased ? 2 : 0) * (squaresOf(input) + 1),
    )
    if (!Number.isFinite(norm)) own.fill(0)
    else if (norm > clip.norm)
      for (let at = 0; at < own.length; at += 1) own[at]! *= clip.norm / norm
  }
}
