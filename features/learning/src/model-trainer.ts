// Trains and measures models on pictures.

import type { Random } from '@myelin/base'
import type { Dataset } from './dataset.ts'
import { type BatchLoss, type StepRates, softmaxLoss } from './layer-kernels.ts'
import type { Backend } from './models/backend.ts'
import { type Model, ModelPass } from './models/model.ts'
import { type Optimiser, type OptimiserName, openOptimiser } from './models/optimiser.ts'
import {
  clipScale,
  drawSample,
  type ExamplePrivacy,
  hideSum,
  sampleMax,
} from './privacy/example-privacy.ts'
import { GaussianNoise } from './privacy/gaussian-noise.ts'

/** The largest value of a pixel. */
const pixelMax = 255

/** Computes the outputs and the loss of examples. */
export class ModelGauge {
  readonly pass: ModelPass
  readonly #model: Model
  readonly #input: Float32Array
  readonly #outputs: Float64Array
  readonly #delta: Float32Array

  constructor(model: Model, rowsMax: number, backend: Backend) {
    this.#model = model
    this.pass = new ModelPass(model, rowsMax, backend)
    this.#input = new Float32Array(rowsMax * model.inputs)
    this.#outputs = new Float64Array(rowsMax * model.outputs)
    this.#delta = new Float32Array(rowsMax * model.outputs)
  }

  /** Measures the examples `order[start]`, `order[start + 1]`, … */
  measure(
    weights: Float32Array,
    data: Dataset,
    order: Uint32Array,
    start: number,
    rows: number,
  ): BatchLoss {
    const { inputs, outputs, readsSigns } = this.#model
    const scale = readsSigns ? 1 : pixelMax
    for (let row = 0; row < rows; row += 1) {
      const from = order[start + row]! * inputs
      for (let at = 0; at < inputs; at += 1)
        this.#input[row * inputs + at] = data.images[from + at]! / scale
    }
    const output = this.pass.forward(weights, this.#input, rows)
    // Probabilities need more digits than the layers compute with.
    this.#outputs.set(output.subarray(0, rows * outputs))
    return softmaxLoss(this.#outputs, rows, outputs, data.labels, order, start)
  }

  /** The gradient of the loss of the last `rows` examples for their outputs, divided by `divisor`. */
  delta(rows: number, divisor: number): Float32Array {
    for (let at = 0; at < rows * this.#model.outputs; at += 1)
      this.#delta[at] = this.#outputs[at]! / divisor
    return this.#delta
  }
}

/** What a trainer of a model needs. */
export interface ModelTrainerOptions {
  readonly model: Model
  readonly weights: Float32Array
  readonly data: Dataset
  /** The examples to train on, in an order that may change between steps. */
  readonly order: Uint32Array
  readonly batchSize: number
  readonly rates: StepRates
  readonly backend: Backend
  readonly optimiser: OptimiserName
  readonly privacy?: (ExamplePrivacy & { readonly random: Random }) | undefined
  /** Pulls the weights back to where they began, with this force. */
  readonly proximal?: number | undefined
  /** Is added to each gradient. */
  readonly correction?: Float32Array | undefined
}

/** Makes steps of training, and changes the weights in place. */
export class ModelTrainer {
  readonly #options: ModelTrainerOptions
  readonly #gauge: ModelGauge
  readonly #optimise: Optimiser
  readonly #gradient: Float32Array
  /** The gradient of a single example, in a private training. */
  readonly #single: Float32Array
  readonly #noise: GaussianNoise | undefined
  readonly #origin: Float32Array | undefined

  constructor(options: ModelTrainerOptions) {
    const { model, weights, batchSize, backend, optimiser, rates, privacy, proximal } = options
    this.#options = options
    this.#gauge = new ModelGauge(model, privacy === undefined ? batchSize : 1, backend)
    this.#optimise = openOptimiser(optimiser, rates, model.parameters)
    this.#gradient = new Float32Array(model.parameters)
    this.#single = new Float32Array(privacy === undefined ? 0 : model.parameters)
    this.#noise = privacy && new GaussianNoise(privacy.random)
    this.#origin = proximal === undefined ? undefined : weights.slice()
  }

  /** Makes a step with the batch at `start`, or with a random sample in a private training. */
  step(start: number): BatchLoss & { readonly rows: number } {
    const { weights, data, order, batchSize, privacy } = this.#options
    this.#gradient.fill(0)
    if (privacy !== undefined) return this.#privateStep(privacy)
    const rows = Math.min(batchSize, order.length - start)
    const measured = this.#gauge.measure(weights, data, order, start, rows)
    const delta = this.#gauge.delta(rows, rows)
    this.#gauge.pass.backward(weights, delta, rows, this.#gradient)
    this.#change()
    return { ...measured, rows }
  }

  /** Abadi et al. 2016, algorithm 1: cuts off the gradient of each example, and adds noise to the sum. */
  #privateStep({ clip, noise, random }: ExamplePrivacy & { readonly random: Random }) {
    const { weights, data, order, batchSize } = this.#options
    const [gradient, single] = [this.#gradient, this.#single]
    const rows = drawSample(order, {
      batchSize,
      random,
      sizeMax: sampleMax(batchSize, order.length),
    })
    let [loss, correct] = [0, 0]
    for (let row = 0; row < rows; row += 1) {
      const measured = this.#gauge.measure(weights, data, order, row, 1)
      loss += measured.loss
      correct += measured.correct
      single.fill(0)
      this.#gauge.pass.backward(weights, this.#gauge.delta(1, 1), 1, single)
      const scale = clipScale(squaresOf(single), clip)
      if (scale === 0) continue
      for (let at = 0; at < single.length; at += 1) gradient[at]! += scale * single[at]!
    }
    hideSum(gradient, { clip, noise, divisor: batchSize, normal: this.#noise! })
    this.#change()
    return { loss, correct, rows }
  }

  /** Changes the weights by the gradient, and by what else pulls at them. */
  #change(): void {
    const { weights, proximal = 0, correction } = this.#options
    const [gradient, origin] = [this.#gradient, this.#origin]
    if (origin !== undefined)
      for (let at = 0; at < gradient.length; at += 1)
        gradient[at]! += proximal * (weights[at]! - origin[at]!)
    if (correction !== undefined)
      for (let at = 0; at < gradient.length; at += 1) gradient[at]! += correction[at]!
    this.#optimise(weights, gradient)
  }
}

function squaresOf(values: Float32Array): number {
  let squares = 0
  for (let at = 0; at < values.length; at += 1) squares += values[at]! * values[at]!
  return squares
}
