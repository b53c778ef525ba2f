// Tells the backend of a job what one attempt has done, one report after the other. On a far link, full
// batches of parts are pipelined behind the report that is in flight.
//
// An attempt yields its parts from the last checkpoint on. As long as they equal those that earlier
// attempts have stored, they are left out, so readers see them once. The first that differs replaces the rest.

import { type Clock, equalBytes } from '@myelin/base'
import type { Checkpoint, Lease, Report } from './backend.ts'
import { jobError } from './errors.ts'
import { isPassing } from './holds.ts'
import { batchLength, bytesOf } from './job-rules.ts'
import type { NewEntry } from './journal.ts'
import {
  batchBytes,
  batchPartsMax,
  reportedEntriesMax,
  unsentBytesMax,
  unsentPartsMax,
} from './limits.ts'
import { pause } from './retrier.ts'

const onlyParts = {
  outcome: 'running',
  checkpoint: undefined,
  error: undefined,
  stack: undefined,
  result: undefined,
  proof: undefined,
} as const

export type Ending = { readonly outcome: Exclude<Report['outcome'], 'running'> } & Partial<
  Pick<Report, 'error' | 'stack' | 'result' | 'proof' | 'sleep'>
>

export interface ReportsParts {
  readonly lease: Lease
  readonly clock: Clock
  /** Called when the last report leaves. */
  ending(): void
  /** Called when the backend has refused a report. Nothing is sent after that. */
  refused(error: unknown): void
}

interface Pipelined {
  readonly report: Report
  readonly isStored: Promise<boolean>
}

export class AttemptReports {
  /** The index of the last checkpoint. */
  checkpointAt: number
  hasStoredStep = false
  readonly #parts: ReportsParts
  readonly #unsent: Uint8Array[] = []
  #unsentBytes = 0
  readonly #pipelined: Pipelined[] = []
  /** The first unsent parts, which are in reports in flight. */
  readonly #flying = { parts: 0, bytes: 0 }
  /** Set when a pipelined report was refused. So are all that follow it. */
  #isPipelineBroken = false
  readonly #entries: NewEntry[] = []
  #storedEntries = 0
  /** The index of the first unsent part. */
  #index: number
  /** Up to here, there are stored parts to compare with. */
  #storedEnd: number
  /** Stored parts from `#index` on, the next one last. */
  #stored: Uint8Array[] = []
  #checkpoint: Checkpoint | undefined
  #ending: Ending | undefined
  #serial = 0
  #isConfirming = false
  #expiry: { readonly reason: unknown } | undefined
  #isSending = false
  #failure: { readonly reason: unknown } | undefined
  #progress: PromiseWithResolvers<void> | undefined

  constructor(parts: ReportsParts) {
    this.#parts = parts
    this.#index = parts.lease.checkpoint?.index ?? 0
    this.checkpointAt = this.#index
    this.#storedEnd = parts.lease.parts
  }

  get isFull(): boolean {
    if (this.#pipelined.length > 0) return this.#hasWaiting(unsentBytesMax, unsentPartsMax)
    return this.#unsentBytes >= unsentBytesMax || this.#unsent.length >= unsentPartsMax
  }

  /** The index that the next part gets. */
  get nextIndex(): number {
    return this.#index + this.#unsent.length
  }

  /** Call it first, for a run that has yielded so many parts under earlier leases. */
  continueAt(index: number): void {
    this.#index = index
  }

  add(part: Uint8Array): void {
    const hadBatch = this.#hasWaiting(batchBytes, batchPartsMax)
    this.#unsent.push(part)
    this.#unsentBytes += part.length
    this.#start()
    if (!hadBatch) this.#pipeline()
  }

  async room(): Promise<void> {
    await this.#untilForHandler(() => !this.isFull)
  }

  /** Resolves when the backend knows that the attempt begins. */
  async confirmStart(): Promise<void> {
    this.#isConfirming = true
    this.#start()
    await this.#untilForHandler(() => !this.#isConfirming)
  }

  /** Resolves when this checkpoint or a later one is stored, with all parts before it. */
  async save(value: Uint8Array): Promise<void> {
    if (this.#ending !== undefined) throw jobError('JOB_LOST', 'the attempt has ended')
    this.checkpointAt = this.nextIndex
    this.#checkpoint = { value, index: this.checkpointAt }
    this.#start()
    await this.#untilForHandler(() => this.#checkpoint === undefined)
  }

  /** Resolves when the journal has these entries, and all before them. */
  async append(entries: readonly NewEntry[]): Promise<void> {
    if (this.#ending !== undefined) throw jobError('JOB_LOST', 'the attempt has ended')
    const count = this.#storedEntries + this.#entries.push(...entries)
    this.#start()
    await this.#untilForHandler(() => this.#storedEntries >= count)
    this.hasStoredStep ||= entries.some(({ kind }) => kind === 'outcome')
  }

  /** Resolves when everything is stored. */
  async end(ending: Ending): Promise<void> {
    this.#ending = ending
    this.#start()
    await this.#until(() => !this.#isSending && this.#failure === undefined)
  }

  /** Nothing more is sent, and all waits reject. */
  stop(reason: unknown): void {
    this.#failure ??= { reason }
    this.#unsent.length = 0
    this.#advance()
  }

  /** The handler's waits reject, and the reports go on. */
  releaseHandler(reason: unknown): void {
    this.#expiry ??= { reason }
    this.#advance()
  }

  async #untilForHandler(holds: () => boolean): Promise<void> {
    await this.#until(() => holds() || this.#expiry !== undefined)
    if (this.#expiry !== undefined) throw this.#expiry.reason
  }

  async #until(holds: () => boolean): Promise<void> {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure.reason
      if (holds()) return
      this.#progress ??= Promise.withResolvers()
      await this.#progress.promise
    }
  }

  #advance(): void {
    this.#progress?.resolve()
    this.#progress = undefined
  }

  #start(): void {
    if (this.#isSending || this.#failure !== undefined) return
    this.#isSending = true
    this.#sendAll().catch((error) => {
      if (this.#failure !== undefined) return
      this.stop(error)
      this.#parts.refused(error)
    })
  }

  async #sendAll(): Promise<void> {
    for (let isOver = false; !isOver && this.#failure === undefined; this.#advance()) {
      if (this.#pipelined.length > 0) await this.#confirmPipelined()
      else if (this.#unsent.length > 0 && this.#index < this.#storedEnd) await this.#skipStored()
      else if (
        this.#unsent.length > 0 ||
        this.#entries.length > 0 ||
        this.#isConfirming ||
        this.#checkpoint !== undefined ||
        this.#ending !== undefined
      )
        isOver = await this.#sendOne()
      else break
    }
    this.#isSending = false
    this.#advance()
  }

  async #skipStored(): Promise<void> {
    if (this.#stored.length === 0)
      this.#stored = (await this.insist(() => this.#parts.lease.stored(this.#index))).toReversed()
    let count = 0
    for (const part of this.#unsent) {
      const stored = this.#stored.pop()
      if (stored === undefined || !equalBytes(stored, part)) {
        if (stored !== undefined || count === 0) this.#storedEnd = 0
        break
      }
      count += 1
    }
    this.#drop(count)
  }

  /** Resolves with true after the last report. */
  async #sendOne(): Promise<boolean> {
    const parts = this.#unsent.slice(0, batchLength(this.#unsent))
    const index = this.#index
    const due = this.#checkpoint
    const entries = this.#nextEntries()
    const hasAllEntries = (entries?.length ?? 0) === this.#entries.length
    const checkpoint = due && hasAllEntries && due.index <= index + parts.length ? due : undefined
    const ending = parts.length === this.#unsent.length && !entries ? this.#ending : undefined
    const { outcome = 'running', error, stack, result, proof, sleep } = ending ?? {}
    this.#serial += 1
    const report: Report = {
      serial: this.#serial,
      index,
      parts,
      checkpoint,
      entries,
      outcome,
      sleep,
      error,
      stack,
      result,
      proof,
    }
    const sending = this.insist(() => this.#parts.lease.report(report))
    if (ending !== undefined) this.#parts.ending()
    this.#isPipelineBroken = false
    this.#fly(parts, 1)
    this.#pipeline()
    await sending
    this.#isConfirming = false
    this.#fly(parts, -1)
    this.#drop(parts.length)
    if (entries) this.#storedEntries += this.#entries.splice(0, entries.length).length
    if (checkpoint === this.#checkpoint) this.#checkpoint = undefined
    return ending !== undefined
  }

  /** Parts must not overtake a checkpoint or an entry, which wait for the pipeline to empty. */
  #pipeline(): void {
    const isBlocked = this.#checkpoint !== undefined || this.#entries.length > 0
    if (this.#flying.parts === 0 || isBlocked || this.#isPipelineBroken || this.#failure) return
    while (this.#hasWaiting(batchBytes, batchPartsMax)) {
      const waiting = this.#unsent.slice(this.#flying.parts)
      const parts = waiting.slice(0, batchLength(waiting))
      const report = {
        ...onlyParts,
        serial: this.#serial + 1,
        index: this.#index + this.#flying.parts,
        parts,
      }
      const isStored = this.#parts.lease.pipeline?.(report)
      if (isStored === undefined) return
      this.#serial += 1
      this.#fly(parts, 1)
      this.#pipelined.push({ report, isStored })
    }
  }

  async #confirmPipelined(): Promise<void> {
    const { report, isStored } = this.#pipelined[0] as Pipelined
    this.#pipeline()
    this.#advance()
    if (!(await isStored) && this.#failure === undefined) {
      this.#isPipelineBroken = true
      await this.insist(() => this.#parts.lease.report(report))
    }
    this.#pipelined.shift()
    this.#fly(report.parts, -1)
    this.#drop(report.parts.length)
  }

  /** Whether so many bytes or parts are in no report yet. */
  #hasWaiting(bytes: number, parts: number): boolean {
    const flying = this.#flying
    return this.#unsentBytes - flying.bytes >= bytes || this.#unsent.length - flying.parts >= parts
  }

  #fly(parts: readonly Uint8Array[], sign: 1 | -1): void {
    this.#flying.parts += sign * parts.length
    this.#flying.bytes += sign * bytesOf(parts)
  }

  #nextEntries(): readonly NewEntry[] | undefined {
    if (this.#entries.length === 0) return undefined
    const first = this.#entries.slice(0, reportedEntriesMax)
    return first.slice(0, batchLength(first.map(({ data }) => data)))
  }

  #drop(count: number): void {
    for (const part of this.#unsent.splice(0, count)) this.#unsentBytes -= part.length
    this.#index += count
  }

  /** Repeats a call of the lease while the backend is away. */
  async insist<Value>(call: () => Promise<Value>): Promise<Value> {
    for (let round = 1; ; round += 1)
      try {
        return await call()
      } catch (error) {
        if (!isPassing(error)) throw error
        if (this.#failure === undefined) await pause(this.#parts.clock, round)
        if (this.#failure !== undefined) throw this.#failure.reason
      }
  }
}
