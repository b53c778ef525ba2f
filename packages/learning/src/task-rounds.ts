// Rounds in which each worker sends its weights to the coordinator. A round consists of tasks, one for
// each shard. The task of a worker that is lost, late or wrong goes to another one.

import { concatBytes, type Random, withDeadline } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { Received } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { NeuralUpdate, TaskAssignment } from '@myelin/wire'
import { demand, LearningError } from './errors.ts'
import { weightsToBytes } from './federated.ts'
import { NoisyUpdates } from './noisy-updates.ts'
import { paceOf, planRound } from './plan.ts'
import { noUpdate, RefusedWorkers, updateAnswer } from './refused-workers.ts'
import { RoundDeadline } from './rounds/deadline.ts'
import { ControlVariates } from './sessions/control-variates.ts'
import { shardRange } from './shard.ts'
import type { RoundParts, RoundTrainer, SentUpdate, TrainedRound } from './swarm-events.ts'
import { encodeTask, type TrainingTask } from './task.ts'
import { TaskRepeats } from './task-repeats.ts'
import { halvedUpdates } from './two-servers/halved-updates.ts'
import { openCollector, type UpdateCollector } from './update-collector.ts'

interface OpenRound {
  readonly round: number
  readonly collector: UpdateCollector
  readonly before: Float32Array
  /** The task of each id. */
  readonly tasks: Map<string, TrainingTask>
  readonly startedMs: number
  readonly sent: SentUpdate[]
  /** The workers of which an update is being read. */
  readonly reading: Set<AgentId>
  updates: number
  slowestMs: number
}

/** What rounds with two servers need besides. */
export interface TaskRoundsParts extends RoundParts {
  readonly random?: Random | undefined
}

/** Trains rounds in which workers answer each task with one update. */
export class TaskRounds implements RoundTrainer {
  readonly #parts: TaskRoundsParts
  readonly #handler: Disposable
  readonly #refused: RefusedWorkers
  readonly #deadline = new RoundDeadline()
  /** The directions of all shards, if the workers correct theirs. */
  #variates: ControlVariates | undefined
  /** Adds noise if the coordinator has to. */
  readonly #noisy: NoisyUpdates | undefined
  /** Counts repeated tasks if the workers add the noise. */
  readonly #repeats: TaskRepeats | undefined
  #open: OpenRound | undefined

  constructor(parts: TaskRoundsParts) {
    this.#parts = parts
    this.#refused = new RefusedWorkers(parts)
    const { plan, random } = parts
    if (plan.privacy?.noiseBy !== undefined) {
      const mend = 'noise needs a source of randomness; pass random'
      demand(random !== undefined, 'LEARNING_OPTION_INVALID', mend)
      this.#noisy = new NoisyUpdates(plan, random)
    } else if (plan.privacy !== undefined)
      this.#repeats = new TaskRepeats(parts.payRepeat, this.#refused)
    this.#handler = parts.agent.handle('neural-update', (message) => this.#takeUpdate(message))
  }

  get rejected(): number {
    return this.#refused.updates
  }

  accepts(worker: AgentId): boolean {
    return !this.#refused.has(worker)
  }

  releases(worker: AgentId, task: TaskAssignment): Promise<boolean> | boolean {
    return this.#repeats?.allows(worker, task) ?? true
  }

  async train(round: number, weights: Float32Array): Promise<TrainedRound> {
    const { clock, signal, coordinator } = this.#parts
    const collector = await this.#collector(round, weights)
    const startedMs = clock.monotonicMs()
    const open: OpenRound = {
      round,
      collector,
      before: weights,
      tasks: new Map(),
      startedMs,
      sent: [],
      reading: new Set(),
      updates: 0,
      slowestMs: 0,
    }
    this.#open = open
    this.#repeats?.begin()
    coordinator.submit(this.#tasksOf(open))
    const settled = Promise.race([coordinator.settled(), collector.failed ?? pending])
    await withDeadline(settled, { clock, signal, what: 'the round' })
    this.#open = undefined
    coordinator.clear()
    if (open.updates === 0) {
      throw new LearningError('LEARNING_SWARM_FAILED', noUpdate(round))
    }
    this.#deadline.learn(open.slowestMs)
    return { weights: await collector.finish(), updates: open.updates, sent: open.sent }
  }

  [Symbol.dispose](): void {
    this.#handler[Symbol.dispose]()
  }

  async #collector(round: number, weights: Float32Array): Promise<UpdateCollector> {
    const { plan, random } = this.#parts
    if (plan.hasSecondServer === true && random !== undefined)
      return await halvedUpdates(weights, { ...this.#parts, random })
    const shard = shardRange(plan.examples, { index: 0, count: plan.workers })
    const bounds = { length: weights.length, examplesMax: shard.end - shard.start + 1 }
    return (
      this.#noisy?.open(round, weights, bounds.examplesMax) ?? openCollector(plan, weights, bounds)
    )
  }

  #tasksOf({ round, before, collector, tasks }: OpenRound): TaskAssignment[] {
    const { plan } = this.#parts
    if (plan.strategy === 'scaffold')
      this.#variates ??= new ControlVariates(plan.workers, before.length)
    const weights = weightsToBytes(before)
    return planRound(plan, round, this.#noisy?.clip).map((task) => {
      const taskId = `round-${round + 1}-shard-${task.shard.index + 1}`
      tasks.set(taskId, task)
      const correction = this.#variates?.correctionFor(String(task.shard.index))
      return {
        taskId,
        kind: 'train',
        round,
        deadlineMs: this.#deadline.ms,
        parameters: { ...encodeTask(task), ...collector.parameters },
        body: correction === undefined ? weights : concatBytes(weights, weightsToBytes(correction)),
      }
    })
  }

  /** Learns from an update in which direction its shard pulls. */
  #follow({ before, tasks }: OpenRound, taskId: string, after: Float32Array | undefined): void {
    const task = tasks.get(taskId)
    if (task === undefined || after === undefined) return
    const pace = paceOf(task)
    this.#variates?.learn(String(task.shard.index), { before, after, pace })
  }

  async #takeUpdate({ payload, from }: Received<NeuralUpdate>): Promise<unknown> {
    const taskId = payload.taskId ?? ''
    const open = this.#open
    if (open === undefined || payload.round < open.round) return updateAnswer('too-late')
    const standing = this.#refused.standing(from, taskId)
    if (standing === 'rejected') return updateAnswer(standing)
    if (payload.round > open.round)
      return this.#refused.refuse(from, taskId, 'update_round_invalid')
    // With two servers, each reading takes a place at the second one, so a worker has one at a time.
    if (standing !== 'accepted') return updateAnswer(standing)
    if (open.reading.has(from)) return updateAnswer('duplicate')
    open.reading.add(from)
    using _reading = { [Symbol.dispose]: () => void open.reading.delete(from) }
    // The update is checked before the task counts as done, since another worker has to train what
    // cannot be averaged.
    const update = await open.collector.read(payload)
    if (this.#open !== open) return updateAnswer('too-late')
    if (!update.ok) return this.#refused.refuse(from, taskId, update.fault)
    const verdict = this.#parts.coordinator.report(from, taskId)
    if (verdict !== 'accepted') return updateAnswer(verdict)
    update.value.count()
    this.#follow(open, taskId, update.value.weights)
    open.updates += 1
    open.sent.push({ worker: from, commitment: sha256(payload.data) })
    open.slowestMs = Math.max(open.slowestMs, this.#parts.clock.monotonicMs() - open.startedMs)
    this.#parts.tell({ kind: 'update-accepted', worker: from, round: open.round + 1, taskId })
    return updateAnswer('accepted')
  }
}

const pending = new Promise<never>(() => {})
