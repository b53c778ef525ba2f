// The coordinator's side of a masked step: notes which workers hold a result, and takes them through one secure
// aggregation. Workers may drop out of it, as long as a quorum and at least three stay.

import { type Clock, emptyBytes, err, type Random, type Result, utf8Decode } from '@myelin/base'
import { ed25519PublicBytes } from '@myelin/crypto'
import type { Coordinator } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination } from '@myelin/wire'
import {
  aggregationMembersMin,
  modelDeadlineMsMax,
  trainingMetricsMax,
  workerMetricsMax,
} from '../limits.ts'
import { AnswerTimer } from '../rounds/answer-timer.ts'
import { returnMs } from '../rounds/deadline.ts'
import { type OnTurn, turnEnd } from '../rounds/events.ts'
import { aggregationOf, collectSum, type SumQuestion } from '../secure-aggregation/collect-sum.ts'
import { aggregationActions } from '../secure-aggregation/messages.ts'
import type { ArrivingFile } from '../transfer/arriving-file.ts'
import { encodeSubject, hidingActions } from './hiding.ts'
import { ModelPieces } from './model-pieces.ts'
import type { ModelStep, StepKind } from './model-step.ts'
import type { UploadTerms } from './model-transfers.ts'

const answerMsMin = 60_000
/** A masked vector gets the time that it needs on a line of 100 kB/s. */
const bytesPerMsMin = 100
const reasonBytesMax = 200
const sparesMax = 3

export interface MaskedSumParts {
  readonly coordinator: Coordinator
  readonly clock: Clock
  readonly random: Random
  readonly signal: AbortSignal
  readonly round: number
  /** The step that has given the results. Workers that are not in the sum stop counting in it. */
  readonly step: ModelStep
  readonly digest: Uint8Array
  /** The numbers of a vector, and the words of each. */
  readonly length: number
  readonly width: number
  readonly names: readonly string[]
  readonly gatherMs: number
  readonly deadlineMs: number | undefined
  /** What a worker has sent in a stream. */
  readonly takeUpload: (worker: AgentId) => ArrivingFile | undefined
  readonly onTurn?: OnTurn
  /** No vector is asked for until this has resolved. */
  readonly pay: (() => Promise<void>) | undefined
  /** The memory of vectors that have been added. New memory costs more time than adding one. */
  readonly spares: Uint8Array[]
}

interface Asked {
  readonly taskId: string
  readonly take: SumQuestion['take']
  /** With a reason, the worker has dropped out. */
  readonly end: (reason?: string) => void
  readonly timer: AnswerTimer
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
  readonly #pieces: ModelPieces
  readonly #asked = new Map<AgentId, Asked>()
  /** A worker in another language signs with the key of its guard. */
  readonly #keys = new Map<AgentId, Uint8Array>()
  readonly #summed = new Set<AgentId>()
  readonly #streamed = new WeakSet<Uint8Array>()
  #tasks = 0

  constructor(parts: MaskedSumParts) {
    this.#parts = parts
    this.#pieces = new ModelPieces(emptyBytes, (parts.length * parts.width) / 2)
  }

  async run(): Promise<Result<Uint32Array, string>> {
    const { clock, random, signal, round, step, digest, length, width, names } = this.#parts
    if (step.counted.size < aggregationMembersMin) return err('members_too_few')
    const task = { taskId: 'sum', parameters: {}, weights: encodeSubject(digest, names) }
    const stop = () => {
      for (const { end } of [...this.#asked.values()]) end('was stopped')
    }
    signal.addEventListener('abort', stop)
    const aggregation = aggregationOf(task, random, { round, length, width })
    let paid: Promise<void> | undefined
    const summed = await collectSum(aggregation, [...step.counted], {
      taskFor: () => task,
      keyOf: (worker) => this.#keys.get(worker)!,
      ask: async (worker, question) => {
        if (question.step === 'task') paid ??= this.#parts.pay?.()
        if (paid !== undefined) await paid
        return await this.#ask(worker, question)
      },
      turns: { clock, signal },
      onAdded: (vector) => this.#keep(vector),
      // There are no receipts.
      commit: () => emptyBytes,
    }).finally(() => signal.removeEventListener('abort', stop))
    signal.throwIfAborted()
    return summed.ok ? { ok: true, value: summed.value.sum } : summed
  }

  /** The task that a worker has got and has yet to answer. */
  taskOf(worker: AgentId): string | undefined {
    const taskId = this.#asked.get(worker)?.taskId
    const verdict = taskId && this.#parts.coordinator.verdictOn(worker, taskId)
    return verdict === 'accepted' ? taskId : undefined
  }

  /** Takes an answer of a worker, or a piece of it. */
  answer(worker: AgentId, question: Coordination): Coordination {
    const { action, body } = question
    const asked = this.#asked.get(worker)
    if (asked === undefined || this.taskOf(worker) === undefined)
      return { action: 'too-late', body: emptyBytes }
    if (action === 'put-piece') return this.#pieces.answer(worker, question)
    if (action === hidingActions.answer) {
      const streamed = body.length === 0 ? this.#parts.takeUpload(worker)?.stored : undefined
      if (streamed instanceof Uint8Array) this.#streamed.add(streamed)
      const taken = asked.take(
        streamed instanceof Uint8Array ? streamed : this.#pieces.take(worker, new Uint8Array(body)),
      )
      asked.end(taken.ok ? undefined : `has sent what cannot be summed (${taken.fault})`)
    } else {
      const reason = utf8Decode(body.subarray(0, reasonBytesMax))?.replace(/\p{C}/gu, ' ')
      asked.end(`has left the sum: ${reason ?? 'see its output'}`)
    }
    return { action: 'accepted', body: emptyBytes }
  }

  uploadOf(worker: AgentId, taskId: string): UploadTerms | undefined {
    const terms = { bytesMax: this.#pieces.bytesMax, base: emptyBytes, diskFor: () => undefined }
    const { spares } = this.#parts
    const spareFor = (bytes: number) => (spares.at(-1)?.length === bytes ? spares.pop() : undefined)
    return this.taskOf(worker) === taskId ? { ...terms, spareFor } : undefined
  }

  advanced(worker: AgentId): void {
    this.#asked.get(worker)?.timer.advanced()
  }

  lost(worker: AgentId): void {
    this.#asked.get(worker)?.timer.lost()
  }

  drop(worker: AgentId, reason: string): void {
    this.#asked.get(worker)?.end(reason)
  }

  /** Only a stream gives memory that nothing else uses. */
  #keep(vector: Uint8Array): void {
    const { spares } = this.#parts
    if (this.#streamed.has(vector) && spares.push(vector) > sparesMax) spares.shift()
  }

  #ask(worker: AgentId, { step, body, take }: SumQuestion): Promise<boolean> | boolean {
    const { coordinator, clock, signal, round, length, width } = this.#parts
    const isTooFew = step === 'attendance' && this.#summed.size < aggregationMembersMin
    if (signal.aborted || isTooFew) return false
    this.#tasks += 1
    const taskId = `round-${round}-sum-${this.#tasks}`
    const waitMs = answerMsMin + (step === 'task' ? (4 * length * width) / bytesPerMsMin : 0)
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const end = (reason?: string) => {
      timer.cancel()
      this.#asked.delete(worker)
      this.#pieces.forget(worker)
      this.#parts.onTurn?.(turnEnd(worker, reason))
      if (reason === undefined) coordinator.report(worker, taskId)
      else coordinator.giveUp(taskId)
      if (reason === undefined && step === 'task') this.#summed.add(worker)
      // Workers that share a processor answer one after the other.
      for (const [other, asked] of reason === undefined ? this.#asked : [])
        if (coordinator.has(other)) asked.timer.advanced()
      resolve(reason === undefined || this.#leaveOut(worker, reason))
    }
    const { step: held, gatherMs, deadlineMs: limitMs = modelDeadlineMsMax } = this.#parts
    const awayMs = returnMs('spare', held.usualMs, gatherMs)
    const isHere = () => coordinator.has(worker)
    const timer = new AnswerTimer({ clock, waitMs, awayMs, limitMs, isHere, end })
    const takeAnswer = (answer: Uint8Array) => {
      if (step === 'terms') this.#keys.set(worker, answer.slice(0, ed25519PublicBytes))
      return take(answer)
    }
    this.#asked.set(worker, { taskId, take: takeAnswer, end, timer })
    const kind = aggregationActions[step]
    coordinator.submit([{ taskId, kind, round, parameters: {}, body }], worker)
    return promise
  }

  /** A vector that has arrived stays in the sum. */
  #leaveOut(worker: AgentId, reason: string): false {
    const { step } = this.#parts
    if (this.#summed.has(worker)) return false
    step.counted.delete(worker)
    step.reasons.set(worker, reason)
    return false
  }
}
