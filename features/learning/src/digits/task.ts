// One task of a training, which any worker can do. Its plain parameters contain everything that the
// worker needs: the data (a range of the generated digits, or a part of files that every worker
// has), the shape of the network, the rates and the seeds. The weights are sent beside it. Two
// workers with the same task and weights give exactly the same result, so the task of a worker that
// crashed can be given to another one.

import { err, ok, type Random, type Result } from '@myelin/base'
import { type Compression, compressions } from '../compression/compressions.ts'
import { type Dataset, selectExamples, sliceDataset } from '../dataset.ts'
import { demand, LearningError } from '../errors.ts'
import type { WeightUpdate } from '../federated.ts'
import {
  datasetExamplesMax,
  digitClasses,
  digitPixels,
  edgeInputs,
  networkLayersMax,
  shardCountMax,
  taskBatchSizeMax,
  taskClipMin,
  taskEpochsMax,
  taskLearningRateMax,
  taskNoiseMax,
  taskProximalMax,
  taskRoundMax,
  taskValuesMax,
} from '../limits.ts'
import { wordsOf } from '../models/model.ts'
import { type OptimiserName, optimisers } from '../models/optimiser.ts'
import { countParameters, modelOf, type NetworkShape, networkFromWeights } from '../network.ts'
import type { ExamplePrivacy } from '../privacy/example-privacy.ts'
import { decodeRequest, encodeRequest, type GradientRequest } from '../privacy/gradient-request.ts'
import type { TaskParameters } from '../rounds/events.ts'
import { SeededRandom } from '../seeded-random.ts'
import { partitionByLabel, partitionIid, type Shard, shardRange } from '../shard.ts'
import { type TrainingProgress, type TrainingReport, trainSteps } from '../training.ts'
import { generateDigits } from './digits.ts'
import { fitInputs } from './edges.ts'

/**
 * `digits` means the digits that `generateDigits` makes; `idx` means MNIST-like files that the
 * worker has.
 */
export type TaskSource = 'digits' | 'idx'

/** A training task. */
export interface TrainingTask {
  /** Whether the digits are generated or come from files. */
  readonly source: TaskSource
  /** The seed of the generated digits and of the split into shards. */
  readonly dataSeed: number
  /** The number of examples in the whole data set, over all shards. */
  readonly examples: number
  /**
   * 0 for evenly mixed shards, else the number of label pieces in each shard (see
   * `partitionByLabel`).
   */
  readonly classesPerShard: number
  /** The shard to train on. */
  readonly shard: Shard
  /** The number of units in each layer of the network. */
  readonly shape: NetworkShape
  /** The round of federated averaging, from 0. */
  readonly round: number
  /** How often to go through the examples. */
  readonly epochs: number
  /** The number of examples in one training step. */
  readonly batchSize: number
  /** The learning rate of SGD. */
  readonly learningRate: number
  /** The momentum of SGD, from 0 to below 1. */
  readonly momentum: number
  /** The seed for the order of the examples. Each round and shard has its own random stream. */
  readonly seed: number
  /** Pulls the weights back to where they began, with this force (FedProx). */
  readonly proximal?: number
  /** Hides each example with noise. Two workers then give different results. */
  readonly privacy?: ExamplePrivacy
  /** Asks for a sum of gradients, in which others hide the examples. */
  readonly gradient?: GradientRequest
  /** How the worker has to compress its update. */
  readonly compression?: Compression
  /** The layers of the network, if it is no multilayer perceptron (see `Network`). */
  readonly model?: string
  /** How a gradient changes the weights, if not by SGD. */
  readonly optimiser?: OptimiserName
  /** Whether the weights are followed by a correction of the gradients (see `ControlVariates`). */
  readonly hasCorrection?: true
}

/** Why a task is refused. */
export type TaskFault =
  | 'task_compression_unknown'
  | 'task_model_invalid'
  | 'task_number_out_of_bounds'
  | 'task_optimiser_unknown'
  | 'task_parameter_missing'
  | 'task_shape_invalid'
  | 'task_shard_invalid'
  | 'task_source_unknown'

/**
 * Encodes a task as plain parameters. Throws `LEARNING_OPTION_INVALID` if a worker would refuse
 * them.
 */
export function encodeTask(task: TrainingTask): TaskParameters {
  const { shard, shape, privacy, gradient, ...plain } = task
  const parameters: TaskParameters = {
    ...plain,
    ...(privacy && { clip: privacy.clip, noise: privacy.noise }),
    ...(gradient && encodeRequest(gradient)),
    ...(task.model !== undefined && { model: wordsOf(task.model).join(' ') }),
    shape: shape.join('-'),
    shardIndex: shard.index,
    shardCount: shard.count,
  }
  const decoded = decodeTask(parameters)
  if (!decoded.ok) {
    throw new LearningError(
      'LEARNING_OPTION_INVALID',
      `a worker would refuse the task: ${decoded.fault}`,
    )
  }
  return parameters
}

/** The smallest and the largest value of each number. Those in `integers` must be whole numbers. */
const numberBounds = {
  batchSize: [1, taskBatchSizeMax],
  classesPerShard: [0, digitClasses],
  dataSeed: [0, Number.MAX_SAFE_INTEGER],
  epochs: [1, taskEpochsMax],
  examples: [1, datasetExamplesMax],
  learningRate: [Number.MIN_VALUE, taskLearningRateMax],
  momentum: [0, 1 - Number.EPSILON],
  round: [0, taskRoundMax - 1],
  seed: [0, Number.MAX_SAFE_INTEGER],
  shardCount: [1, shardCountMax],
  shardIndex: [0, shardCountMax - 1],
} as const satisfies Record<string, readonly [number, number]>

type NumberName = keyof typeof numberBounds
const fractions: ReadonlySet<string> = new Set<NumberName>(['learningRate', 'momentum'])

/** Reads a task from the parameters that a peer sent. Parameters with other names are ignored. */
export function decodeTask(
  parameters: Readonly<Record<string, unknown>>,
): Result<TrainingTask, TaskFault> {
  const numbers = readNumbers(parameters)
  if (!numbers.ok) return numbers
  const { shardIndex, shardCount, ...plain } = numbers.value
  const { source, shape: shapeText } = parameters
  if (source === undefined || shapeText === undefined) return err('task_parameter_missing')
  if (source !== 'digits' && source !== 'idx') return err('task_source_unknown')
  const { model } = parameters
  if (model !== undefined && typeof model !== 'string') return err('task_model_invalid')
  const shape = readShape(shapeText, model)
  if (shape === undefined) return err('task_shape_invalid')
  const values = model === undefined ? 0 : modelOf({ shape, model }).values
  if (values * plain.batchSize > taskValuesMax) return err('task_model_invalid')
  const pieces = shardCount * Math.max(1, plain.classesPerShard)
  const isShard = shardIndex < shardCount && pieces <= Math.min(plain.examples, shardCountMax)
  if (!isShard) return err('task_shard_invalid')
  const gradient = decodeRequest(parameters)
  if (!gradient.ok) return gradient
  const privacy = gradient.value ? ok({ gradient: gradient.value }) : readPrivacy(parameters)
  if (!privacy.ok) return privacy
  const shard = { index: shardIndex, count: shardCount }
  const compression = compressions.find((name) => name === parameters.compression)
  if (compression === undefined && parameters.compression !== undefined)
    return err('task_compression_unknown')
  const optimiser = optimisers.find((name) => name === parameters.optimiser)
  if (optimiser === undefined && parameters.optimiser !== undefined)
    return err('task_optimiser_unknown')
  const task: TrainingTask = {
    ...plain,
    source,
    shape,
    shard,
    ...privacy.value,
    ...(compression && { compression }),
    ...(model !== undefined && { model }),
    ...(optimiser && { optimiser }),
    ...(parameters.hasCorrection === true && { hasCorrection: true as const }),
  }
  const { proximal } = parameters
  if (proximal === undefined) return ok(task)
  const isForce = typeof proximal === 'number' && proximal > 0 && proximal <= taskProximalMax
  return isForce ? ok({ ...task, proximal }) : err('task_number_out_of_bounds')
}

/** A task with only one of the two numbers is refused, since it would be trained without noise. */
function readPrivacy({
  clip,
  noise,
}: Readonly<Record<string, unknown>>): Result<Pick<TrainingTask, 'privacy'>, TaskFault> {
  if (clip === undefined && noise === undefined) return ok({})
  const isNumber = (value: unknown): value is number =>
    typeof value === 'number' && value > 0 && value <= taskNoiseMax
  return isNumber(clip) && clip >= taskClipMin && isNumber(noise)
    ? ok({ privacy: { clip, noise } })
    : err('task_number_out_of_bounds')
}

function readNumbers(
  parameters: Readonly<Record<string, unknown>>,
): Result<Record<NumberName, number>, TaskFault> {
  const numbers: Partial<Record<NumberName, number>> = {}
  for (const name of Object.keys(numberBounds) as NumberName[]) {
    const value = Object.hasOwn(parameters, name) ? parameters[name] : undefined
    if (typeof value !== 'number') return err('task_parameter_missing')
    const [least, most] = numberBounds[name]
    const isWhole = Number.isInteger(value) || fractions.has(name)
    if (!isWhole || !(value >= least && value <= most)) return err('task_number_out_of_bounds')
    numbers[name] = value
  }
  return ok(numbers as Record<NumberName, number>)
}

/**
 * The most characters of a shape: for each layer, the digits of the largest number of units and a
 * hyphen.
 */
const shapeTextMax = 5 * networkLayersMax

function readShape(text: unknown, model?: string): NetworkShape | undefined {
  if (typeof text !== 'string' || text.length > shapeTextMax) return undefined
  if (!/^[1-9][0-9]*(?:-[1-9][0-9]*)+$/.test(text)) return undefined
  const shape = text.split('-').map(Number)
  const hasInputs = shape[0] === digitPixels || shape[0] === edgeInputs
  if (!hasInputs || shape.at(-1) !== digitClasses) return undefined
  return countParameters(shape, model) === undefined ? undefined : shape
}

/**
 * Returns the examples of a task's shard, as its network expects them. Pass the data set of the files as
 * `whole`; generated digits do not need it. The result depends only on `source`, `dataSeed`, `examples`,
 * `classesPerShard`, `shard` and the inputs of the network, so you can keep it between rounds.
 */
export function loadShard(task: TrainingTask, whole?: Dataset): Dataset {
  return fitInputs(picturesOf(task, whole), task.shape)
}

function picturesOf(task: TrainingTask, whole?: Dataset): Dataset {
  const { source, dataSeed, examples, classesPerShard, shard } = task
  const isIid = classesPerShard === 0
  if (source === 'digits' && isIid) {
    // Generated digits are independent of each other, so any range of them is an IID shard.
    const { start, end } = shardRange(examples, shard)
    return generateDigits({ seed: dataSeed, count: end - start, start })
  }
  const all = source === 'digits' ? generateDigits({ seed: dataSeed, count: examples }) : whole
  demand(
    all !== undefined && all.count >= examples,
    'LEARNING_DATASET_INVALID',
    `the task needs ${examples} examples; pass the data set of the files`,
  )
  const data = sliceDataset(all, 0, examples)
  const lists = isIid
    ? partitionIid(examples, shard.count, dataSeed)
    : partitionByLabel(data.labels, shard.count, classesPerShard, dataSeed)
  return selectExamples(data, lists[shard.index]!)
}

/** The result of a task. */
export interface TaskResult {
  /** The update to send to the coordinator. */
  readonly update: WeightUpdate
  /** How the training went. */
  readonly report: TrainingReport
}

/**
 * Trains on a copy of `weights` as the task describes. If it has a correction, this follows the weights. Like `trainSteps` it is a generator: call
 * `next()` to go on, or `next(true)` to stop early. After an early stop the report says
 * `isComplete: false`, and the update is not worth sending. Tasks with `privacy` need `noise`.
 */
export function* runTask(
  task: TrainingTask,
  weights: Float32Array,
  shard: Dataset,
  noise?: Random,
): Generator<TrainingProgress, TaskResult, boolean | undefined> {
  demand(
    task.gradient === undefined,
    'LEARNING_OPTION_INVALID',
    'the task asks for a gradient; a training would not hide its examples',
  )
  const { shape, model, hasCorrection = false } = task
  const length = hasCorrection ? weights.length / 2 : weights.length
  const network = networkFromWeights(shape, weights.slice(0, length), model)
  const correction = hasCorrection ? weights.subarray(length) : undefined
  const random = new SeededRandom(task.seed, task.round * shardCountMax + task.shard.index)
  const { epochs, batchSize, learningRate, momentum } = task
  demand(
    task.privacy === undefined || noise !== undefined,
    'LEARNING_OPTION_INVALID',
    'the task asks for noise; pass a cryptographic source of it',
  )
  const privacy = task.privacy && noise && { ...task.privacy, random: noise }
  const { proximal, optimiser } = task
  const rates = { epochs, batchSize, learningRate, momentum }
  const options = { ...rates, random, privacy, proximal, optimiser, correction }
  const report = yield* trainSteps(network, shard, options)
  return { update: { weights: network.weights, examples: report.examples }, report }
}
