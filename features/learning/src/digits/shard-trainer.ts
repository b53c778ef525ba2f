// Trains the tasks of one worker. It keeps its data from round to round, reports its progress, and lets
// the session handle its messages between two batches.

import { type Clock, type Random, sleep } from '@myelin/base'
import type { WorkerAgent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Dataset } from '../dataset.ts'
import { LearningError } from '../errors.ts'
import { type WeightUpdate, weightsFromBytes } from '../federated.ts'
import { networkFromWeights, parameterCount } from '../network.ts'
import type { GradientRequest } from '../privacy/gradient-request.ts'
import type { PrivacyUse } from '../privacy/ledger.ts'
import type { ClippedGradient } from '../privacy/summed-gradients.ts'
import { sumCost } from '../privacy/summed-gradients.ts'
import type { TaskParameters } from '../rounds/events.ts'
import { shardRange } from '../shard.ts'
import { refusal, type TaskAccount } from '../task-account.ts'
import { clippedGradient } from './clipped-gradient.ts'
import { decodeTask, loadShard, runTask, type TaskResult, type TrainingTask } from './task.ts'

/** What a trainer needs of its worker. */
export interface ShardTrainerParts {
  readonly agent: Pick<WorkerAgent, 'send'>
  readonly clock: Clock
  /** The noise that hides examples. */
  readonly random: Random
  /** The data set from files, for tasks whose source is `idx`. */
  readonly whole?: Dataset | undefined
  /** Refuses tasks that would tell too much about one example of this worker. */
  readonly account?: TaskAccount | undefined
  /** Changes each update before it is sent, to test what a training withstands. */
  readonly tamper?: ((update: WeightUpdate, before: Float32Array) => WeightUpdate) | undefined
}

/** A task as it has arrived. */
export interface ReceivedTask {
  readonly taskId: string
  readonly parameters: TaskParameters
  readonly body: Uint8Array
  /** The agent that gets the reports. */
  readonly coordinator: AgentId
  readonly signal: AbortSignal
  /** In a secure aggregation, the part of the variance of shared noise on which this worker can rely. */
  readonly noiseShare?: number
}

/** The result of a task, with what it began from. */
export interface TrainedTask extends TaskResult {
  readonly task: TrainingTask
  /** The weights before the training. */
  readonly before: Float32Array
}

/** The gradients of a task. */
export interface SummedTask {
  readonly task: TrainingTask
  readonly request: GradientRequest
  readonly gradient: ClippedGradient
  readonly examples: number
}

/** So many gradients are added up between two messages. */
const examplesAtOnce = 128
/** The worker reports its progress each time that this share more of a task is done. */
const progressStep = 0.25
const processorYieldMs = 0

/** Does tasks, one after the other. */
export class ShardTrainer {
  readonly #parts: ShardTrainerParts
  // A worker keeps its shard from round to round, until it gets a task for another shard.
  #shard: { readonly key: string; readonly data: Dataset } | undefined

  constructor(parts: ShardTrainerParts) {
    this.#parts = parts
  }

  /** Throws `LEARNING_TASK_INVALID` for a task that cannot be done. */
  async train(received: ReceivedTask): Promise<TrainedTask> {
    const { task, weights, length } = await this.#read(received)
    const result = await this.#run(task, weights, received)
    const before = weights.subarray(0, length)
    const { update } = result
    const sent = this.#parts.tamper?.(update, before) ?? update
    return { ...result, before, task, update: sent }
  }

  /** Adds up the gradients for a task that asks for them, and lets messages through in between. */
  async sumGradients(received: ReceivedTask): Promise<SummedTask> {
    const { task, weights } = await this.#read(received)
    const { gradient: request } = task
    const { taskId, signal } = received
    if (request === undefined)
      throw new LearningError('LEARNING_TASK_INVALID', `task ${taskId} asks for no gradient`)
    const report = await this.#reporter(received)
    const data = this.#dataOf(task)
    const { start, end } = shardRange(data.count, request.part ?? { index: 0, count: 1 })
    const network = networkFromWeights(task.shape, weights, task.model)
    const sum = new Float64Array(weights.length)
    let short = 0
    for (let at = start; at < end; at += examplesAtOnce) {
      const range = { start: at, end: Math.min(end, at + examplesAtOnce) }
      const part = clippedGradient(network, data, { clip: request.clip, ...range })
      for (let of = 0; of < sum.length; of += 1) sum[of]! += part.sum[of]!
      short += part.short
      await report((range.end - start) / (end - start))
      await sleep(this.#parts.clock, processorYieldMs)
      signal.throwIfAborted()
    }
    return { task, request, gradient: { sum, short }, examples: end - start }
  }

  async #read(received: ReceivedTask) {
    const { taskId, parameters, body } = received
    const task = decodeTask(parameters)
    if (!task.ok)
      throw new LearningError(
        'LEARNING_TASK_INVALID',
        `task ${taskId} cannot be read: ${task.fault}`,
      )
    const { shape, model, hasCorrection = false } = task.value
    const length = parameterCount(shape, model)
    const weights = weightsFromBytes(body, hasCorrection ? 2 * length : length)
    if (!weights.ok)
      throw new LearningError(
        'LEARNING_TASK_INVALID',
        `task ${taskId} has no usable weights: ${weights.fault}`,
      )
    const use = () => useOf(task.value, this.#dataOf(task.value).count, received.noiseShare)
    await this.#parts.account?.spend(use)
    return { task: task.value, weights: weights.value, length }
  }

  async #run(
    task: TrainingTask,
    weights: Float32Array,
    received: ReceivedTask,
  ): Promise<TaskResult> {
    const { clock, random } = this.#parts
    const { signal } = received
    const report = await this.#reporter(received)
    const training = runTask(task, weights, this.#dataOf(task), random)
    for (let step = training.next(); ; step = training.next(signal.aborted)) {
      if (step.done === true) {
        signal.throwIfAborted()
        return step.value
      }
      await report(step.value.steps / step.value.stepsTotal)
      await sleep(clock, processorYieldMs)
    }
  }

  /** Tells the coordinator that the task begins, and then each time that a further part of it is done. */
  async #reporter({ taskId, coordinator }: ReceivedTask) {
    const { agent } = this.#parts
    const tell = (progress: number) =>
      agent.send(coordinator, 'status-update', { state: 'busy', taskId, progress })
    await tell(0)
    let told = 0
    return async (progress: number): Promise<void> => {
      if (progress - told < progressStep) return
      told = progress
      await tell(progress)
    }
  }

  #dataOf(task: TrainingTask): Dataset {
    const { source, dataSeed, examples, classesPerShard, shard, shape } = task
    const { index, count } = shard
    const key = [source, dataSeed, examples, classesPerShard, index, count, shape[0]].join()
    if (this.#shard?.key !== key) this.#shard = { key, data: loadShard(task, this.#parts.whole) }
    return this.#shard.data
  }
}

/** What a task on so many examples costs. Throws if that is unknown. */
export function useOf(task: TrainingTask, examples: number, noiseShare = 0): PrivacyUse {
  const { privacy, gradient, epochs, shape, model } = task
  // One other label would move many examples into the shard or out of it.
  if (task.source === 'idx' && task.classesPerShard > 0)
    throw refusal('the task chooses the examples of this worker by their labels')
  const batchSize = Math.min(task.batchSize, examples)
  if (privacy !== undefined)
    return {
      rate: batchSize / examples,
      steps: epochs * Math.ceil(examples / batchSize),
      noise: privacy.noise,
    }
  const noise = (gradient?.noise ?? 0) * Math.sqrt(noiseShare)
  // Without noise by the members, the coordinator sees the gradient.
  if (noise === 0)
    throw refusal('the task does not hide the examples of this worker from the coordinator')
  return { ...sumCost(parameterCount(shape, model), task.examples), noise }
}
