// Trains a network on one machine, with shuffled mini-batches and SGD with momentum. `trainSteps`
// is a generator, so that a worker can answer its peers between two batches; `train` runs it to the
// end. The same weights, data, options and random seed give exactly the same result, so another
// worker can repeat a training task.

import type { Random } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import type { Dataset } from './dataset.ts'
import { createBench, hiddenSteps, type Totals, trainBatch } from './dense-trainer.ts'
import { checkOptions, demand } from './errors.ts'
import { taskBatchSizeMax, taskEpochsMax, taskLearningRateMax } from './limits.ts'
import { ModelTrainer } from './model-trainer.ts'
import type { Backend } from './models/backend.ts'
import type { OptimiserName } from './models/optimiser.ts'
import { vectorBackend } from './models/vector-backend.ts'
import { modelOf, type Network, requireFit } from './network.ts'
import { drawSample, type ExamplePrivacy, sampleMax } from './privacy/example-privacy.ts'
import { GaussianNoise } from './privacy/gaussian-noise.ts'
import type { SeededRandom } from './seeded-random.ts'
import { lendVectors } from './vectors/vector-network.ts'

/** Options of `train` and `trainSteps`. */
export interface TrainingOptions {
  /** How often to go through the examples. */
  readonly epochs: number
  /** The number of examples in one step. */
  readonly batchSize: number
  /** The learning rate of SGD. */
  readonly learningRate: number
  /** The momentum of SGD, from 0 to below 1. */
  readonly momentum: number
  /** Shuffles the examples in each epoch. */
  readonly random: SeededRandom
  /** The indexes of the examples to train on; all of them by default. The array is not changed. */
  readonly examples?: Uint32Array
  /**
   * How many batches lie between two yields of `trainSteps`, and between two calls of `shouldStop`;
   * 8 by default.
   */
  readonly stepsPerYield?: number
  /**
   * Pulls the weights back to where they began, with this force (Li et al. 2020, "Federated
   * Optimization in Heterogeneous Networks").
   */
  readonly proximal?: number | undefined
  /**
   * Hides each example. Batches are then random samples of about `batchSize` examples, and no run can
   * be repeated. `random` must be a cryptographic source.
   */
  readonly privacy?: (ExamplePrivacy & { readonly random: Random }) | undefined
  /** How a gradient changes the weights; `sgd` by default. `adamw` does not use `momentum`. */
  readonly optimiser?: OptimiserName | undefined
  /** What networks with a model compute with, instead of the fastest way that is the same everywhere. */
  readonly backend?: Backend | undefined
  /** Is added to the gradient of each step, such as that of SCAFFOLD. */
  readonly correction?: Float32Array | undefined
}

/** The progress of a training. */
export interface TrainingProgress {
  /** The number of batches done. */
  readonly steps: number
  /** The number of all batches. */
  readonly stepsTotal: number
}

/** The report at the end of a training. */
export interface TrainingReport {
  /** The mean cross-entropy in the last epoch. Each batch is measured before its step. */
  readonly loss: number
  /** The share of correct answers in the last epoch. Each batch is measured before its step. */
  readonly accuracy: number
  /** The number of batches done. */
  readonly steps: number
  /**
   * The number of examples in an epoch, which is the weight of this update in a federated average.
   */
  readonly examples: number
  /** False if `shouldStop` ended the training early. */
  readonly isComplete: boolean
}

const stepsPerYieldDefault = 8

const trainRules: OptionRules<TrainingOptions & { readonly shouldStop?: () => boolean }> = {
  epochs: is.number,
  batchSize: is.number,
  learningRate: is.number,
  momentum: is.number,
  random: is.object,
  examples: is.object,
  stepsPerYield: is.number,
  proximal: is.number,
  privacy: is.object,
  optimiser: is.oneOf('adamw', 'sgd'),
  backend: is.object,
  correction: is.object,
  shouldStop: is.callback,
}

/** Trains `network.weights` in place, until the end or until `shouldStop` returns true. */
export function train(
  network: Network,
  data: Dataset,
  options: TrainingOptions & { readonly shouldStop?: () => boolean },
): TrainingReport {
  checkOptions('train', options, trainRules)
  const steps = trainSteps(network, data, options)
  for (;;) {
    const next = steps.next(options.shouldStop?.() ?? false)
    if (next.done === true) return next.value
  }
}

/**
 * Trains the network, and yields each time that `stepsPerYield` batches are done. Call `next(true)` to
 * stop it early; it then returns its report. `network.weights` are right when it has returned, and may
 * not be used before.
 */
export function* trainSteps(
  network: Network,
  data: Dataset,
  options: TrainingOptions,
): Generator<TrainingProgress, TrainingReport, boolean | undefined> {
  requireOptions(options)
  requireFit(network, data)
  const { epochs, random, stepsPerYield = stepsPerYieldDefault } = options
  const order = orderOf(data, options.examples)
  const batchSize = Math.min(options.batchSize, order.length)
  using trainer = batchTrainer(network, data, options, order)
  const stepsPerEpoch = Math.ceil(order.length / batchSize)
  const stepsTotal = epochs * stepsPerEpoch
  let steps = 0
  let epochTotals = noTotals
  for (let epoch = 0; epoch < epochs; epoch += 1) {
    random.shuffle(order)
    epochTotals = noTotals
    for (let start = 0; start < order.length; start += batchSize) {
      if (steps % stepsPerYield === 0 && (yield { steps, stepsTotal }) === true) {
        return report(epochTotals, order.length, steps, false)
      }
      const { loss, correct, rows } = trainer.step(start)
      epochTotals = {
        loss: epochTotals.loss + loss,
        correct: epochTotals.correct + correct,
        rows: epochTotals.rows + rows,
      }
      steps += 1
    }
  }
  return report(epochTotals, order.length, steps, true)
}

const noTotals: Totals = { loss: 0, correct: 0, rows: 0 }

/** Makes one step for each batch, and writes the weights back when it is disposed. */
interface BatchTrainer extends Disposable {
  step(start: number): Totals
}

/** A proximal training needs the weights after each step, which the vectors do not give. */
function batchTrainer(
  network: Network,
  data: Dataset,
  options: TrainingOptions,
  order: Uint32Array,
): BatchTrainer {
  const { learningRate, momentum, privacy, proximal, correction } = options
  const { optimiser = 'sgd', backend } = options
  const { shape, weights } = network
  const batchSize = Math.min(options.batchSize, order.length)
  const rates = { learningRate, momentum }
  const isPlain = network.model === undefined && optimiser === 'sgd'
  if (!isPlain || backend !== undefined || correction !== undefined) {
    const trainer = new ModelTrainer({
      model: modelOf(network),
      weights,
      data,
      order,
      batchSize,
      rates,
      optimiser,
      privacy,
      proximal,
      correction,
      backend: backend ?? vectorBackend,
    })
    return { step: (start) => trainer.step(start), [Symbol.dispose]: () => {} }
  }
  const sizeMax = sampleMax(batchSize, order.length)
  const rows = privacy === undefined ? batchSize : sizeMax
  const hiding = privacy && {
    ...rates,
    ...privacy,
    divisor: batchSize,
    normal: new GaussianNoise(privacy.random),
    draw: () => drawSample(order, { batchSize, sizeMax, random: privacy.random }),
  }
  const lease =
    proximal === undefined
      ? lendVectors(weights, {
          shape,
          rows,
          hasMomentum: momentum > 0,
          isPrivate: privacy !== undefined,
        })
      : undefined
  if (lease === undefined) {
    const bench = createBench(network, data, options, order)
    const step = hiding ? hiddenSteps(bench, hiding) : (start: number) => trainBatch(bench, start)
    return { step, [Symbol.dispose]: () => {} }
  }
  const vectors = lease.network
  return {
    step: (start) => {
      if (hiding === undefined) {
        const size = Math.min(batchSize, order.length - start)
        return { ...vectors.step(data, order, start, size, rates), rows: size }
      }
      const size = hiding.draw()
      return { ...vectors.hiddenStep(data, order, size, hiding), rows: size }
    },
    [Symbol.dispose]: () => {
      lease.network.save(weights)
      lease[Symbol.dispose]()
    },
  }
}

function report(
  { loss, correct, rows }: Totals,
  examples: number,
  steps: number,
  isComplete: boolean,
): TrainingReport {
  return {
    loss: rows === 0 ? 0 : loss / rows,
    accuracy: rows === 0 ? 0 : correct / rows,
    steps,
    examples,
    isComplete,
  }
}

function orderOf(data: Dataset, examples: Uint32Array | undefined): Uint32Array {
  const order = examples?.slice() ?? Uint32Array.from({ length: data.count }, (_, index) => index)
  demand(order.length > 0, 'LEARNING_DATASET_INVALID', 'there are no examples to train on')
  for (const index of order) {
    demand(
      index < data.count,
      'LEARNING_DATASET_INVALID',
      `there is no example ${index}; the data set has ${data.count}`,
    )
  }
  return order
}

function requireOptions(options: TrainingOptions): void {
  const { epochs, batchSize, learningRate, momentum, stepsPerYield = 1 } = options
  requireInteger('epochs', epochs, taskEpochsMax)
  requireInteger('batchSize', batchSize, taskBatchSizeMax)
  requireInteger('stepsPerYield', stepsPerYield, Number.MAX_SAFE_INTEGER)
  demand(
    learningRate > 0 && learningRate <= taskLearningRateMax,
    'LEARNING_OPTION_INVALID',
    `the learningRate is ${learningRate}; use a number above 0 and at most ${taskLearningRateMax}`,
  )
  demand(
    momentum >= 0 && momentum < 1,
    'LEARNING_OPTION_INVALID',
    `the momentum is ${momentum}; use a number from 0 to below 1`,
  )
}

function requireInteger(name: string, value: number, max: number): void {
  const isValid = Number.isInteger(value) && value >= 1 && value <= max
  demand(
    isValid,
    'LEARNING_OPTION_INVALID',
    `${name} is ${value}; use a whole number from 1 to ${max}`,
  )
}
