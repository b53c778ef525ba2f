// One dense layer that an agent computes for a network whose other layers are elsewhere. Inputs below 0 count
// as 0, so that a stage takes what the one before has given (ReLU).
//
// A batch comes in several parts, and each part forward before it comes back. The weights change when all
// parts are back, so all of them have seen the same weights, and the same parts always give the same weights.

import { err, ok, type Result } from '@myelin/base'
import { demand } from '../errors.ts'
import type { Layer } from '../layer.ts'
import {
  backwardLayer,
  createSparseColumns,
  createSparseRows,
  forwardLayer,
  rectify,
  transpose,
  updateLayer,
} from '../layer-kernels.ts'
import { networkParametersMax, networkUnitsMax, stageRowsMax } from '../limits.ts'

/** Why a stage cannot use what it was sent. */
export type StageFault =
  | 'batch_unfinished'
  | 'batch_has_more_parts'
  | 'gradient_length_invalid'
  | 'gradient_without_forward'
  | 'layer_size_invalid'
  | 'rows_invalid'
  | 'values_not_finite'

/** How a stage learns. All stages of a network need the same. */
export interface StageOptions {
  readonly learningRate: number
  /** The number of parts of each batch. */
  readonly parts: number
}

/** The parameters of a layer: the matrix with one row for each input, and the biases. */
export interface StageWeights {
  readonly weights: Float32Array
  readonly biases: Float32Array
}

interface Part {
  readonly rows: number
  readonly values: Float64Array
  gradients?: Float64Array
}

/** Throws unless a stage can learn with these options. */
export function checkStageOptions({ learningRate, parts }: StageOptions): void {
  const rate = `the learning rate is ${learningRate}; use a number from 0`
  demand(Number.isFinite(learningRate) && learningRate >= 0, 'LEARNING_OPTION_INVALID', rate)
  const count = `parts is ${parts}; use a whole number from 1`
  demand(Number.isInteger(parts) && parts >= 1, 'LEARNING_OPTION_INVALID', count)
}

/** Says what a fault means for the owner of the data. */
export function describeStageFault(fault: StageFault, { parts }: StageOptions): string {
  if (!fault.startsWith('batch_')) return fault
  return `${fault}; this stage takes batches of ${parts} parts. Use the same parts everywhere, and new stages after a failed training`
}

/** Computes and trains one layer. */
export class DenseStage {
  readonly #options: StageOptions
  readonly #layer: Layer
  readonly #parameters: Float32Array
  #parts: Part[] = []

  private constructor(options: StageOptions, layer: Layer, parameters: Float32Array) {
    this.#options = options
    this.#layer = layer
    this.#parameters = parameters
  }

  /** Creates a stage with a copy of the weights. */
  static from(
    { weights, biases }: StageWeights,
    options: StageOptions,
  ): Result<DenseStage, StageFault> {
    const { length: outputs } = biases
    const inputs = weights.length / outputs
    const isSize = Number.isInteger(inputs) && inputs > 0 && weights.length <= networkParametersMax
    if (!isSize || Math.max(inputs, outputs) > networkUnitsMax) return err('layer_size_invalid')
    if (!weights.every(Number.isFinite) || !biases.every(Number.isFinite))
      return err('values_not_finite')
    const parameters = new Float32Array(weights.length + outputs)
    parameters.set(weights)
    parameters.set(biases, weights.length)
    const layer = { inputs, outputs, matrixAt: 0, biasAt: weights.length }
    return ok(new DenseStage(options, layer, parameters))
  }

  /** Returns a copy of the weights. Within a batch, they would lack what its parts have brought. */
  weights(): Result<StageWeights, StageFault> {
    if (this.#parts.length > 0) return err('batch_unfinished')
    const { biasAt } = this.#layer
    return ok({
      weights: this.#parameters.slice(0, biasAt),
      biases: this.#parameters.slice(biasAt),
    })
  }

  /** Returns the outputs for some examples, one row each. */
  forward(values: Float32Array): Result<Float32Array, StageFault> {
    const { inputs, outputs } = this.#layer
    const rows = values.length / inputs
    const waiting = this.#parts.reduce((sum, part) => sum + part.rows, 0)
    if (this.#parts.length >= this.#options.parts) return err('batch_has_more_parts')
    const hasRoom = waiting + rows <= stageRowsMax
    if (!Number.isInteger(rows) || rows < 1 || !hasRoom) return err('rows_invalid')
    if (!values.every(Number.isFinite)) return err('values_not_finite')
    const part = { rows, values: Float64Array.from(values) }
    this.#parts.push(part)
    const output = new Float64Array(rows * outputs)
    forwardLayer(this.#parameters, this.#layer, this.#sparse(part), rows, output)
    return ok(Float32Array.from(output))
  }

  /** Takes the gradient for the outputs of the oldest part, and returns that for its inputs. */
  backward(gradients: Float32Array): Result<Float32Array, StageFault> {
    const part = this.#parts.find((one) => one.gradients === undefined)
    if (part === undefined) return err('gradient_without_forward')
    const { rows } = part
    if (gradients.length !== rows * this.#layer.outputs) return err('gradient_length_invalid')
    if (!gradients.every(Number.isFinite)) return err('values_not_finite')
    part.gradients = Float64Array.from(gradients)
    const below = new Float64Array(rows * this.#layer.inputs)
    const input = this.#sparse(part)
    backwardLayer(this.#parameters, this.#layer, input, rows, part.gradients, below)
    const isWhole = this.#parts.every((one) => one.gradients !== undefined)
    if (isWhole && this.#parts.length === this.#options.parts) this.#step()
    return ok(Float32Array.from(below))
  }

  #sparse({ rows, values }: Part) {
    const input = createSparseRows(rows, this.#layer.inputs)
    rectify(values, rows, this.#layer.inputs, input)
    return input
  }

  #step(): void {
    const { inputs, outputs } = this.#layer
    const rows = this.#parts.reduce((sum, part) => sum + part.rows, 0)
    const values = new Float64Array(rows * inputs)
    const gradients = new Float64Array(rows * outputs)
    let row = 0
    for (const part of this.#parts) {
      values.set(part.values, row * inputs)
      gradients.set(part.gradients!, row * outputs)
      row += part.rows
    }
    this.#parts = []
    const columns = createSparseColumns(rows, inputs)
    transpose(this.#sparse({ rows, values }), rows, inputs, outputs, columns)
    const rates = { learningRate: this.#options.learningRate, momentum: 0 }
    const row0 = new Float64Array(outputs)
    const none = new Float32Array(0)
    updateLayer(this.#parameters, none, this.#layer, columns, rows, gradients, rates, row0)
  }
}
