// Trains a network whose layers are computed by several agents. Each batch is cut into parts, which pass the
// stages one behind the other: while a stage works on one part, the next stage has the part before.

import { is, type OptionRules } from '@myelin/base/options'
import type { Dataset } from '../dataset.ts'
import { checkOptions, demand } from '../errors.ts'
import { softmaxLoss } from '../layer-kernels.ts'
import { layersOf, type Network, type NetworkShape, networkFromWeights } from '../network.ts'
import type { SeededRandom } from '../seeded-random.ts'
import type { StageWeights } from './dense-stage.ts'
import type { Stage } from './remote-stage.ts'

/** Options of `trainPipeline`. */
export interface PipelineOptions {
  /** One stage for each layer, inputs first. */
  readonly stages: readonly Stage[]
  readonly data: Dataset
  readonly epochs: number
  readonly batchSize: number
  /** The number of parts of each batch, as the stages expect it. */
  readonly parts: number
  /** The rate that all stages must have. By default, it is that of the first. */
  readonly learningRate?: number
  /** Shuffles the examples. */
  readonly random: SeededRandom
  /** After so many batches, the weights are fetched, from which a lost stage is restored; 16 by default. */
  readonly batchesPerSync?: number
  /** Called after each batch and awaited, so that it can save the network with `joinWeights`. */
  readonly onBatch?: (batch: { readonly number: number; readonly loss: number }) => unknown
}

const batchesPerSyncDefault = 16

const pipelineRules: OptionRules<PipelineOptions> = {
  stages: is.list,
  data: is.object,
  epochs: is.number,
  batchSize: is.number,
  parts: is.number,
  learningRate: is.number,
  random: is.object,
  batchesPerSync: is.number,
  onBatch: is.callback,
}

/** Returns the parameters of each layer, to give them to stages. */
export function splitWeights({ shape, weights, model }: Network): StageWeights[] {
  const mend = 'only multilayer perceptrons can be split; create the network without a model'
  demand(model === undefined, 'LEARNING_OPTION_INVALID', mend)
  return layersOf(shape).map(({ matrixAt, biasAt, outputs }) => ({
    weights: weights.slice(matrixAt, biasAt),
    biases: weights.slice(biasAt, biasAt + outputs),
  }))
}

/** Puts the layers together again. */
export async function joinWeights(shape: NetworkShape, stages: readonly Stage[]): Promise<Network> {
  const parts = await Promise.all(stages.map((stage) => stage.weights()))
  const all = parts.flatMap(({ weights, biases }) => [weights, biases])
  const joined = new Float32Array(all.reduce((sum, one) => sum + one.length, 0))
  let at = 0
  for (const one of all) {
    joined.set(one, at)
    at += one.length
  }
  return networkFromWeights(shape, joined)
}

/** Trains the layers where they are. Batches that are not whole are left out. */
export async function trainPipeline(options: PipelineOptions): Promise<void> {
  checkOptions('trainPipeline', options, pipelineRules)
  const { stages, data, epochs, batchSize, parts, random, onBatch } = options
  const { batchesPerSync = batchesPerSyncDefault } = options
  const isDivisible =
    Number.isInteger(batchSize / parts) &&
    batchSize >= parts &&
    parts >= 1 &&
    batchSize <= data.count
  demand(
    isDivisible && stages.length > 0,
    'LEARNING_OPTION_INVALID',
    `a batch of ${batchSize} cannot have ${parts} equal parts of ${data.count} examples`,
  )
  demand(epochs >= 0, 'LEARNING_OPTION_INVALID', `epochs is ${epochs}; use a number from 0`)
  const sync = (): Promise<StageWeights[]> => Promise.all(stages.map((stage) => stage.weights()))
  checkFit(await sync(), data)
  checkRates(options)
  const order = Uint32Array.from({ length: data.count }, (_, index) => index)
  let number = 0
  for (let epoch = 0; epoch < epochs; epoch += 1) {
    random.shuffle(order)
    for (let start = 0; start + batchSize <= order.length; start += batchSize) {
      const loss = await trainBatch(options, order.subarray(start, start + batchSize))
      number += 1
      // A stage that expects more parts is still in its first batch, and refuses this.
      if (number === 1) await sync()
      await onBatch?.({ number, loss })
      if (number % batchesPerSync === 0) await sync()
    }
  }
}

/** A rate travels as a 32-bit float. */
function checkRates({ stages, learningRate }: PipelineOptions): void {
  let wanted = learningRate
  const shown = (rate: number) => Number(rate.toPrecision(7))
  for (const [at, { learningRate: rate }] of stages.entries()) {
    if (rate === undefined) continue
    wanted ??= rate
    const mend = `stage ${at} has the learning rate ${shown(rate)} instead of ${shown(wanted)}; use the same everywhere`
    demand(Math.fround(rate) === Math.fround(wanted), 'LEARNING_OPTION_INVALID', mend)
  }
}

/** Layers that do not fit together could take half a row for a whole one, and learn nonsense. */
function checkFit(layers: readonly StageWeights[], { images, labels, count }: Dataset): void {
  let width = images.length / count
  for (const [at, { weights, biases }] of layers.entries()) {
    const inputs = weights.length / biases.length
    const mend = `stage ${at} takes ${inputs} inputs and gets ${width}; pass all layers, in their order`
    demand(inputs === width, 'LEARNING_SHAPE_INVALID', mend)
    width = biases.length
  }
  const label = labels.find((one) => one >= width)
  const mend = `the last stage has ${width} outputs, too few for the label ${label}`
  demand(label === undefined, 'LEARNING_SHAPE_INVALID', mend)
}

async function trainBatch(options: PipelineOptions, batch: Uint32Array): Promise<number> {
  const { stages, parts } = options
  const rows = batch.length / parts
  // A stage answers in the order in which it is asked, so all parts go the same way in the same order.
  const forwarded = Array.from({ length: parts }, async (_, part) => {
    const examples = batch.subarray(part * rows, (part + 1) * rows)
    let values = pixels(options.data, examples)
    for (const stage of stages) values = await stage.forward(values)
    return lossOf(options.data, examples, values, batch.length)
  })
  // No part goes back before all have arrived, so a stage that expects fewer parts refuses, and takes no early step.
  const losses = (await Promise.all(forwarded)).map(async ({ loss, gradients }) => {
    let below = gradients
    for (const stage of stages.toReversed()) below = await stage.backward(below)
    return loss
  })
  return (await Promise.all(losses)).reduce((sum, loss) => sum + loss, 0) / batch.length
}

function pixels({ images, count }: Dataset, examples: Uint32Array): Float32Array {
  const width = images.length / count
  const values = new Float32Array(examples.length * width)
  for (const [row, example] of examples.entries()) {
    for (let at = 0; at < width; at += 1)
      values[row * width + at] = images[example * width + at]! / 255
  }
  return values
}

function lossOf(
  { labels }: Dataset,
  examples: Uint32Array,
  outputs: Float32Array,
  batchSize: number,
): { readonly loss: number; readonly gradients: Float32Array } {
  const gradients = Float64Array.from(outputs)
  const classes = outputs.length / examples.length
  const { loss } = softmaxLoss(gradients, examples.length, classes, labels, examples, 0)
  return { loss, gradients: Float32Array.from(gradients, (one) => one / batchSize) }
}
