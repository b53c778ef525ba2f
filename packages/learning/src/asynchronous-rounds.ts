// Rounds that wait for the faster half of the workers. The others go on with their tasks, and their updates count in a
// later round, but less (sessions/staleness.ts). So a slow worker holds up nobody, and no work is lost.

import { withDeadline } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { Received } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { NeuralUpdate } from '@myelin/wire'
import { LearningError } from './errors.ts'
import { checkUpdate, type WeightUpdate, weightAverage, weightsToBytes } from './federated.ts'
import { planRound } from './plan.ts'
import { noUpdate, RefusedWorkers, updateAnswer } from './refused-workers.ts'
import { RoundDeadline } from './rounds/deadline.ts'
import { renewWeights } from './sessions/staleness.ts'
import { shardRange } from './shard.ts'
import type { RoundParts, RoundTrainer, SentUpdate, TrainedRound } from './swarm-events.ts'
import { encodeTask } from './task.ts'
import { readUpdate } from './update-collector.ts'

/** A task that a worker has, or will get. */
interface OpenTask {
  readonly shard: number
  readonly round: number
  /** The weights that it begins with. */
  readonly before: Float32Array
  readonly startedMs: number
}

interface ArrivedUpdate {
  readonly update: WeightUpdate
  readonly task: OpenTask
  readonly sent: SentUpdate
}

/** Trains asynchronous rounds. */
export class AsynchronousRounds implements RoundTrainer {
  readonly #parts: RoundParts
  readonly #handler: Disposable
  readonly #refused: RefusedWorkers
  readonly #deadline = new RoundDeadline()
  readonly #tasks = new Map<string, OpenTask>()
  /** Updates for the next round, at most one for each shard. */
  #arrived: ArrivedUpdate[] = []
  #isFull = Promise.withResolvers<void>()
  #slowestMs = 0

  constructor(parts: RoundParts) {
    this.#parts = parts
    this.#refused = new RefusedWorkers(parts)
    this.#handler = parts.agent.handle('neural-update', (message) => this.#takeUpdate(message))
  }

  get rejected(): number {
    return this.#refused.updates
  }

  accepts(worker: AgentId): boolean {
    return !this.#refused.has(worker)
  }

  async train(round: number, weights: Float32Array): Promise<TrainedRound> {
    const { clock, signal, plan, coordinator } = this.#parts
    const busy = new Set([...this.#tasks.values()].map(({ shard }) => shard))
    coordinator.clear()
    for (let shard = 0; shard < plan.workers; shard += 1)
      if (!busy.has(shard)) this.#submit(shard, round, weights)
    if (this.#arrived.length < this.#wanted) {
      this.#isFull = Promise.withResolvers()
      // Tasks that too many workers have given up do not come back.
      const settled = coordinator.settled().then(() => this.#tasks.clear())
      const ended = Promise.race([this.#isFull.promise, settled])
      await withDeadline(ended, { clock, signal, what: 'the round' })
    }
    const arrived = this.#arrived
    this.#arrived = []
    if (arrived.length === 0) throw new LearningError('LEARNING_SWARM_FAILED', noUpdate(round))
    using average = weightAverage({ length: weights.length, rmsMax: Number.MAX_VALUE })
    for (const { update, task } of arrived) {
      const age = { before: task.before, now: weights, staleness: round - task.round }
      average.add({ ...update, weights: renewWeights(update.weights, age) })
    }
    // A receipt proves that an update changed the weights that its worker was given.
    const fresh = arrived.filter(({ task }) => task.round === round).map(({ sent }) => sent)
    return { weights: average.finish(), updates: arrived.length, sent: fresh }
  }

  [Symbol.dispose](): void {
    this.#handler[Symbol.dispose]()
  }

  get #wanted(): number {
    return Math.ceil(this.#parts.plan.workers / 2)
  }

  #submit(shard: number, round: number, before: Float32Array): void {
    const { coordinator, plan, clock } = this.#parts
    const taskId = `round-${round + 1}-shard-${shard + 1}`
    this.#tasks.set(taskId, { shard, round, before, startedMs: clock.monotonicMs() })
    const parameters = encodeTask(planRound(plan, round)[shard]!)
    const task = { taskId, kind: 'train', round, deadlineMs: this.#deadline.ms, parameters }
    coordinator.submit([{ ...task, body: weightsToBytes(before) }])
  }

  #takeUpdate({ payload, from }: Received<NeuralUpdate>): unknown {
    const { plan, clock, coordinator, tell } = this.#parts
    const { taskId = '', round } = payload
    const task = this.#tasks.get(taskId)
    if (task === undefined) return updateAnswer('too-late')
    const standing = this.#refused.standing(from, taskId)
    if (standing !== 'accepted') return updateAnswer(standing)
    if (round !== task.round) return this.#refused.refuse(from, taskId, 'update_round_invalid')
    const range = shardRange(plan.examples, { index: 0, count: plan.workers })
    const bounds = { length: task.before.length, examplesMax: range.end - range.start + 1 }
    const read = readUpdate(payload, task.before, plan)
    const update = read.ok ? checkUpdate(read.value, bounds) : read
    if (!update.ok) return this.#refused.refuse(from, taskId, update.fault)
    const verdict = coordinator.report(from, taskId)
    if (verdict !== 'accepted') return updateAnswer(verdict)
    this.#tasks.delete(taskId)
    this.#slowestMs = Math.max(this.#slowestMs, clock.monotonicMs() - task.startedMs)
    this.#deadline.learn(this.#slowestMs)
    const sent = { worker: from, commitment: sha256(payload.data) }
    this.#arrived.push({ update: update.value, task, sent })
    tell({ kind: 'update-accepted', worker: from, round: task.round + 1, taskId })
    if (this.#arrived.length >= this.#wanted) this.#isFull.resolve()
    return updateAnswer('accepted')
  }
}
