// Rounds in which each worker sends its weights to the coordinator. A round consists of tasks, one for
// each shard. The task of a worker that is lost, late or wrong goes to another one.
//
// With `fedbuff`, a round waits only for the faster half of the workers. The others go on with their tasks, and their
// updates count in a later round, but less (sessions/staleness.ts).

import { concatBytes, err, ok, type Random, type Result, withDeadline } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { Received } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { NeuralUpdate, TaskAssignment } from '@myelin/wire'
import { weightsToBytes } from '../federated.ts'
import { deadlineMs } from '../rounds/deadline.ts'
import type { SentUpdate } from '../rounds/events.ts'
import { updateAnswer } from '../rounds/roster.ts'
import { ControlVariates } from '../sessions/control-variates.ts'
import { shardRange } from '../shard.ts'
import { halvedUpdates } from './halved-updates.ts'
import { NoisyUpdates } from './noisy-updates.ts'
import { paceOf, planRound } from './plan.ts'
import type { RoundParts, RoundTrainer, TrainedRound } from './round-trainer.ts'
import { encodeTask, type TrainingTask } from './task.ts'
import { TaskRepeats } from './task-repeats.ts'
import { openCollector, type UpdateBuffer, type UpdateCollector } from './update-collector.ts'

interface OpenRound {
  readonly round: number
  readonly collector: UpdateCollector
  readonly before: Float32Array
  readonly startedMs: number
}

/** What rounds with two servers need besides. */
export interface TaskRoundsParts extends RoundParts {
  readonly random?: Random | undefined
}

/** Trains rounds in which workers answer each task with one update. */
export class TaskRounds implements RoundTrainer {
  readonly #parts: TaskRoundsParts
  readonly #handler: Disposable
  /** The tasks that have no update yet, by their ids. */
  readonly #tasks = new Map<string, { readonly task: TrainingTask; readonly open: OpenRound }>()
  /** The updates that the next weights will have. */
  readonly #counted: (SentUpdate & { readonly round: number })[] = []
  readonly #buffer: UpdateBuffer | undefined
  /** The workers of which an update is being read. */
  #reading = new Set<AgentId>()
  #isFull = Promise.withResolvers<void>()
  #slowestMs: number | undefined
  /** The directions of all shards, if the workers correct theirs. */
  #variates: ControlVariates | undefined
  /** Adds noise if the coordinator has to. */
  readonly #noisy: NoisyUpdates | undefined
  /** Counts repeated tasks if the workers add the noise. */
  readonly #repeats: TaskRepeats | undefined
  #open: OpenRound | undefined

  constructor(parts: TaskRoundsParts) {
    this.#parts = parts
    const { plan, random } = parts
    this.#buffer = plan.strategy === 'fedbuff' ? [] : undefined
    if (plan.privacy?.noiseBy !== undefined) this.#noisy = new NoisyUpdates(plan, random!)
    else if (plan.privacy !== undefined)
      this.#repeats = new TaskRepeats(parts.payRepeat, this.#refuse.bind(this))
    this.#handler = parts.agent.handle('neural-update', (message) => this.#takeUpdate(message))
  }

  releases(worker: AgentId, task: TaskAssignment): Promise<boolean> | boolean {
    return this.#repeats?.allows(worker, task) ?? true
  }

  async train(round: number, weights: Float32Array): Promise<Result<TrainedRound, string>> {
    const { clock, signal, coordinator } = this.#parts
    const collector = await this.#collector(round, weights)
    this.#open = { round, collector, before: weights, startedMs: clock.monotonicMs() }
    this.#reading = new Set()
    this.#repeats?.begin()
    coordinator.submit(this.#tasksOf(this.#open))
    if (this.#buffer === undefined) this.#slowestMs = undefined
    // Tasks that too many workers have given up do not come back.
    const settled = coordinator.settled().then(() => this.#tasks.clear())
    const ended = Promise.race([settled, collector.failed ?? this.#isFull.promise])
    await withDeadline(ended, { clock, signal, what: 'the round' })
    this.#open = undefined
    this.#isFull = Promise.withResolvers()
    coordinator.clear()
    const counted = this.#counted.splice(0)
    if (counted.length === 0) return err('no usable update')
    // A receipt proves that an update changed the weights that its worker was given.
    const sent = counted.filter((update) => update.round === round)
    return ok({ weights: await collector.finish(), updates: counted.length, sent })
  }

  [Symbol.dispose](): void {
    this.#handler[Symbol.dispose]()
  }

  async #collector(round: number, weights: Float32Array): Promise<UpdateCollector> {
    const { plan, random } = this.#parts
    if (plan.hasSecondServer === true && random !== undefined)
      return await halvedUpdates(weights, { ...this.#parts, random })
    const shard = shardRange(plan.examples, { index: 0, count: plan.workers })
    const examplesMax = shard.end - shard.start + 1
    const terms = { length: weights.length, examplesMax, round, buffer: this.#buffer }
    return this.#noisy?.open(round, weights, examplesMax) ?? openCollector(plan, weights, terms)
  }

  #tasksOf(open: OpenRound): TaskAssignment[] {
    const { round, before, collector } = open
    const { plan } = this.#parts
    if (plan.strategy === 'scaffold')
      this.#variates ??= new ControlVariates(plan.workers, before.length)
    const weights = weightsToBytes(before)
    const busy = new Set(this.#tasks.values().map(({ task }) => task.shard.index))
    return planRound(plan, round, this.#noisy?.clip).flatMap((task) => {
      if (busy.has(task.shard.index)) return []
      const taskId = `round-${round + 1}-shard-${task.shard.index + 1}`
      this.#tasks.set(taskId, { task, open })
      const correction = this.#variates?.correctionFor(String(task.shard.index))
      return {
        taskId,
        kind: 'train',
        round,
        deadlineMs: deadlineMs('digits', this.#slowestMs),
        parameters: { ...encodeTask(task), ...collector.parameters },
        body: correction === undefined ? weights : concatBytes(weights, weightsToBytes(correction)),
      }
    })
  }

  async #takeUpdate({ payload, from }: Received<NeuralUpdate>): Promise<unknown> {
    const { coordinator, roster, clock, plan, tell } = this.#parts
    const taskId = payload.taskId ?? ''
    const roundOfTask = () => (this.#buffer ? this.#tasks.get(taskId)?.open : this.#open)
    const [open, reading] = [roundOfTask(), this.#reading]
    if (open === undefined || payload.round < open.round) return updateAnswer('too-late')
    const standing = coordinator.verdictOn(from, taskId)
    // Agents that are no workers of the training cannot even be refused.
    if (roster.refusals.has(from) || (standing === 'not-assigned' && !coordinator.has(from)))
      return updateAnswer('rejected')
    if (payload.round > open.round) return this.#refuse(from, taskId, 'update_round_invalid')
    if (standing !== 'accepted') return updateAnswer(standing)
    // With two servers, each reading takes a place at the second one, so a worker has one at a time.
    if (reading.has(from)) return updateAnswer('duplicate')
    reading.add(from)
    using _reading = { [Symbol.dispose]: () => void reading.delete(from) }
    // The update is checked before the task counts as done, since another worker has to train what
    // cannot be averaged.
    const update = await open.collector.read(payload)
    if (roundOfTask() !== open) return updateAnswer('too-late')
    if (!update.ok) return this.#refuse(from, taskId, update.fault)
    const verdict = coordinator.report(from, taskId)
    if (verdict !== 'accepted') return updateAnswer(verdict)
    update.value.count()
    const { round, before, startedMs } = open
    const [task, after] = [this.#tasks.get(taskId)?.task, update.value.weights]
    if (task && after)
      this.#variates?.learn(String(task.shard.index), { before, after, pace: paceOf(task) })
    this.#tasks.delete(taskId)
    this.#counted.push({ worker: from, commitment: sha256(payload.data), round })
    this.#slowestMs = Math.max(this.#slowestMs ?? 0, clock.monotonicMs() - startedMs)
    tell({ kind: 'update-accepted', worker: from, round: round + 1, taskId })
    if (this.#buffer && 2 * this.#buffer.length >= plan.workers) this.#isFull.resolve()
    return updateAnswer('accepted')
  }

  /** Removes a worker, whose task goes to another one at once. Returns the answer for it. */
  #refuse(worker: AgentId, taskId: string, reason: string): unknown {
    const { coordinator, roster, tell } = this.#parts
    roster.refuse(worker, reason)
    tell({ kind: 'update-rejected', worker, taskId, reason })
    coordinator.reject(worker, taskId, reason)
    return updateAnswer('rejected')
  }
}
