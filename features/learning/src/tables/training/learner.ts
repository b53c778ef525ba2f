// Computes the losses and gradients of a linear model, or of one with a hidden layer, for slices of rows.
// The loss is the cross-entropy for classes, and half the squared error for a number.

import type { Layer } from '../../layer.ts'
import { layersOf, parameterCount } from '../../network.ts'
import { inputCount, inputsOf, outputCount, type TableSchema } from '../schema.ts'
import type { Activation } from '../table-model.ts'
import { type LayerLoops, layerLoops } from './layer-loops.ts'
import { sliceRows } from './row-store.ts'
import type { SparseRows } from './sparse-rows.ts'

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

/** Works on the slice that its `rows` have read last. */
export class Learner {
  readonly rows: SparseRows
  /** The number of its weights. */
  readonly size: number
  /** After `measure`: the loss of each row. */
  readonly losses: Float64Array = new Float64Array(sliceRows)
  /** After `measure`: each probability or number of each row, less what it should be. */
  readonly errors: Float32Array
  readonly #first: Layer
  readonly #second: Layer | undefined
  readonly #loops: LayerLoops
  /** Those of the second layer. */
  readonly #biases: Float32Array
  readonly #biasGradients: Float64Array

  constructor(rows: SparseRows, hidden = 0, activation: Activation = 'relu') {
    const shape = shapeOf(rows.schema, { hidden, hasBins: true })
    const [first, second] = layersOf(shape) as [Layer, Layer?]
    const [{ terms, height }, outputs] = [rows, second?.outputs ?? 0]
    const isSquare = activation === 'square'
    this.rows = rows
    this.size = parameterCount(shape)
    this.#first = first
    this.#second = second
    this.#loops = layerLoops({ terms, height, width: first.outputs, outputs, isSquare })
    this.errors = second ? this.#loops.outputs : new Float32Array(sliceRows * first.outputs)
    this.#biases = new Float32Array(outputs)
    this.#biasGradients = new Float64Array(outputs)
  }

  setWeights(weights: Float64Array): void {
    const { first, second, width } = this.#loops
    const { inputs, outputs: units } = this.#first
    const { length } = this.#biases
    let at = 0
    for (let input = 0; input <= inputs; input += 1)
      for (let unit = 0; unit < units; unit += 1) first[input * width + unit] = weights[at++]!
    for (let unit = 0; unit < units; unit += 1)
      for (let out = 0; out < length; out += 1) second[out * width + unit] = weights[at++]!
    this.#biases.set(weights.subarray(at, at + length))
    this.rows.writeBases(first, width)
  }

  measure(): void {
    const { places, values, terms, targets, count } = this.rows
    const [loops, errors, biases] = [this.#loops, this.errors, this.#biases]
    const { units, width } = loops
    const { outputs } = this.#second ?? this.#first
    const isLinear = this.#second === undefined
    loops.places.set(places.subarray(0, count * terms))
    loops.values.set(values.subarray(0, count * terms))
    loops.firstForward(count)
    loops.secondForward(count)
    for (let row = 0, at = 0; row < count; row += 1) {
      for (let out = 0; out < outputs; out += 1, at += 1)
        errors[at] = isLinear ? units[row * width + out]! : errors[at]! + biases[out]!
      if (outputs > 1) this.#softmax(errors, row, outputs, targets[row]!)
      else {
        errors[row]! -= targets[row]!
        this.losses[row] = (errors[row]! * errors[row]!) / 2
      }
    }
  }

  /** Adds up the gradients of the rows in 32 bits, until `moveGradients`. Only a linear model can clip them. */
  addGradients(clip?: Clip): void {
    this.measure()
    const [{ count }, loops, errors] = [this.rows, this.#loops, this.errors]
    const { units, width } = loops
    const { outputs } = this.#second ?? this.#first
    const isLinear = this.#second === undefined
    if (clip !== undefined) cutOff(this, outputs, clip)
    for (let row = 0, at = 0; row < count; row += 1)
      for (let out = 0; out < outputs; out += 1, at += 1)
        if (isLinear) units[row * width + out] = errors[at]!
        else this.#biasGradients[out]! += errors[at]!
    if (!isLinear) loops.secondBack(count)
    loops.firstBack(count)
  }

  /** Adds the gradients to `sum`, and starts again from zero. */
  moveGradients(sum: Float64Array): void {
    const { firstGradients: first, secondGradients: second, width } = this.#loops
    const { inputs, outputs: units } = this.#first
    const biases = this.#biasGradients
    this.rows.foldBases(first, width)
    let at = 0
    for (let input = 0; input <= inputs; input += 1)
      for (let unit = 0; unit < units; unit += 1) sum[at++]! += first[input * width + unit]!
    for (let unit = 0; unit < units; unit += 1)
      for (let out = 0; out < biases.length; out += 1) sum[at++]! += second[out * width + unit]!
    for (const gradient of biases) sum[at++]! += gradient
    for (const gradients of [first, second, biases]) gradients.fill(0)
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
function cutOff({ rows, errors }: Learner, outputs: number, clip: Clip): void {
  for (let row = 0; row < rows.count; row += 1) {
    const own = errors.subarray(row * outputs, (row + 1) * outputs)
    const squares = own.reduce((sum, one) => sum + one * one, 0)
    const norm = Math.sqrt(Math.max(squares, clip.isUnbiased ? 2 : 0) * rows.squaresOf(row))
    if (!Number.isFinite(norm)) own.fill(0)
    else if (norm > clip.norm)
      for (let at = 0; at < own.length; at += 1) own[at]! *= clip.norm / norm
  }
}
