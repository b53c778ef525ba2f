// The coordinator's side of a masked step: notes which workers hold a result, and takes a group of them through one
// secure aggregation. Workers may drop out of it, as long as a quorum and at least three stay.

import { type Clock, err, type Random, type Result } from '@myelin/base'
import { ed25519PublicBytes } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import type { Questions } from '../coordination/questions.ts'
import {
  aggregationMembersMin,
  modelDeadlineMsMax,
  trainingMetricsMax,
  workerMetricsMax,
} from '../limits.ts'
import { returnMs } from '../rounds/deadline.ts'
import { type OnTurn, turnEnd } from '../rounds/events.ts'
import {
  aggregationOf,
  type CollectedSum,
  collectSum,
  type SumQuestion,
  sumTask,
} from '../secure-aggregation/collect-sum.ts'
import { encodeSubject } from './hiding.ts'
import type { MaskedUploads } from './masked-uploads.ts'
import type { ModelStep, StepKind } from './model-step.ts'

const answerMsMin = 60_000
/** A masked vector gets the time that it needs on a line of 100 kB/s. */
const bytesPerMsMin = 100

export interface MaskedSumParts {
  readonly questions: Questions
  readonly uploads: MaskedUploads
  readonly clock: Clock
  readonly random: Random
  readonly signal: AbortSignal
  /** The step that has given the results. Workers that are not in the sum stop counting in it. */
  readonly step: ModelStep
  readonly digest: Uint8Array
  /** The numbers of a vector, and the words of each. */
  readonly length: number
  readonly width: number
  readonly names: readonly string[]
  readonly gatherMs: number
  readonly deadlineMs: number | undefined
  readonly onTurn?: OnTurn
  /** No vector is asked for until this has resolved. Each call gives the same promise. */
  readonly pay: () => Promise<void> | undefined
}

/** The results that the workers keep for a sum. */
export class HeldResults {
  readonly kind: StepKind
  readonly #holders = new Map<string, number>()

  constructor(kind: StepKind) {
    this.kind = kind
  }

  add(names: readonly string[]): void {
    for (const name of names.slice(0, workerMetricsMax))
      this.#holders.set(name, (this.#holders.get(name) ?? 0) + 1)
  }

  /** The metrics that enough workers have to hide each other. */
  get names(): readonly string[] {
    const common = [...this.#holders].filter(([, count]) => count >= aggregationMembersMin)
    return common.map(([name]) => name).slice(0, trainingMetricsMax)
  }
}

export class MaskedSum {
  readonly #parts: MaskedSumParts
  /** A worker in another language signs with the key of its guard. */
  readonly #keys = new Map<AgentId, Uint8Array>()
  readonly #summed = new Set<AgentId>()

  constructor(parts: MaskedSumParts) {
    this.#parts = parts
  }

  async run(
    members: readonly AgentId[],
    mayOpen: () => Promise<boolean>,
  ): Promise<Result<CollectedSum, string>> {
    const { uploads, clock, random, signal, step, digest, length, width, names } = this.#parts
    if (members.length < aggregationMembersMin) return err('members_too_few')
    const task = { taskId: 'sum', parameters: {}, weights: encodeSubject(digest, names) }
    const aggregation = aggregationOf(task, random, { round: step.task.round, length, width })
    return await collectSum(aggregation, members, {
      taskFor: () => task,
      mayOpen,
      keyOf: (worker) => this.#keys.get(worker)!,
      ask: (worker, question) => this.#ask(worker, question),
      turns: { clock, signal },
      onAdded: (vector) => uploads.recycle(vector),
      commit: (vector) => uploads.commitmentTo(vector),
    })
  }

  async #ask(worker: AgentId, question: SumQuestion): Promise<boolean> {
    const { questions, uploads, step: held, length, width, gatherMs, deadlineMs } = this.#parts
    const { step, take } = question
    if (step === 'attendance' && this.#summed.size < aggregationMembersMin) return false
    if (step === 'task') await this.#parts.pay()
    const failure = await questions.ask(worker, {
      task: sumTask(held.task.round, question),
      waitMs: answerMsMin + (step === 'task' ? (4 * length * width) / bytesPerMsMin : 0),
      awayMs: returnMs('spare', held.usualMs, gatherMs),
      limitMs: deadlineMs ?? modelDeadlineMsMax,
      take: (answer) => {
        if (step === 'terms') this.#keys.set(worker, answer.slice(0, ed25519PublicBytes))
        return take(answer)
      },
    })
    uploads.forget(worker)
    this.#parts.onTurn?.(turnEnd(worker, failure?.reason))
    if (failure === undefined && step === 'task') this.#summed.add(worker)
    // A vector that has arrived stays in the sum.
    if (failure !== undefined && !this.#summed.has(worker)) held.leaveOut(worker, failure.reason)
    return failure === undefined
  }
}
