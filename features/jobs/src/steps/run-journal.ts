// The journal of one run: what it has read, the time at which it has, and what it adds.

import { type Clock, equalBytes, type Logger, Mutex, type Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { AttemptReports } from '../attempt-reports.ts'
import type { Lease, SenderQuery } from '../backend.ts'
import { cancelledJob, type JobError } from '../errors.ts'
import type { JournalView, NewEntry, Sleep, StepServices } from '../journal.ts'
import { blankOutcome, type CallKind, type StoredOutcome } from './entries.ts'
import { JournalIndex } from './journal-index.ts'
import { outcomeEntry, RunFailures } from './run-failures.ts'

/** What a worker gives all its runs. */
export interface RunTerms {
  readonly queue: string
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Whether the causes and the stack of an error go to the backend. */
  sharesStacks(lease: Lease): boolean
  readonly cleansUp?: boolean | undefined
  readonly skipsTime?: boolean | undefined
  mayAnswer(lease: Lease, query: SenderQuery): Promise<boolean>
}

/** How a run ends that has nothing left to do but wait. */
export interface Suspension {
  readonly sleep: Sleep
  readonly remark: string | undefined
  /** The error of a step that waits for its next attempt, if that begins an attempt of the job. */
  readonly failure: JobError | undefined
  /** Whether it sleeps because its code does not fit the journal. */
  readonly isMisfit?: boolean
  /** Whether the handler can go on from here. */
  readonly isResumable: boolean
}

/** The attempt that a run belongs to. A run that stays in memory gets another at each wake-up. */
export interface RunHost {
  readonly lease: Lease
  readonly reports: AttemptReports
  /** When the lease arrived, by the monotonic clock. */
  readonly startMs: number
  readonly trace: string | undefined
  /** Whether its worker is closing. No step begins then, because the close could cut it off. */
  isClosing(): boolean
  /** Ends the run, whatever its handler catches. So does the next. */
  interrupt(outcome: 'failed' | 'refused', reason: JobError): void
  suspend(suspension: Suspension): void
}

export interface Outcome extends StoredOutcome {
  /** The sender of a message. */
  readonly from?: AgentId
}

/** A call that has not ended. Its times are by the clock of the backend. */
export interface OpenCall {
  readonly isOpen: true
  untilMs(): number
  /** Whether something other than its time may have ended it. */
  hasNews?(): boolean
  /** The type of the message that it waits for. */
  readonly type?: string
  readonly isChild?: boolean
  readonly isStep?: boolean
  readonly isHeld?: boolean
  /** Whether it is new work that waits until the handler has come to all stored calls. */
  readonly isNew?: boolean
  readonly isCleanUp?: boolean | undefined
  /** Whether only a new run of the handler can go on with it. */
  readonly needsRestart?: boolean
}

/** Looks whether a call has ended. It is called again after news. */
export type Look = () => Promise<Outcome | OpenCall | 'run'>

export class RunJournal {
  readonly terms: RunTerms
  readonly index: JournalIndex = new JournalIndex()
  readonly failures: RunFailures = new RunFailures(this.index.unawaited)
  host: RunHost
  /** The rights on which outcomes rest, to be checked again at each wake-up. */
  readonly rights: Map<string, () => Promise<boolean>> = new Map()
  /** The kinds of the calls that the handler has made, by their names. */
  readonly called: Map<string, CallKind> = new Map()
  #view: { readonly nowMs: number; readonly seenMs: number }
  /** Of its own entries since the last wake-up, which the index may lack. */
  #addedBytes = 0
  #stored: Promise<void> = Promise.resolve()
  readonly #waitMutex = new Mutex()
  /** The last own entry, and the least index that it can have. */
  #written: { readonly entry: NewEntry; readonly from: number } | undefined

  constructor(terms: RunTerms, host: RunHost) {
    this.terms = terms
    this.host = host
    this.#view = { nowMs: host.lease.journal?.nowMs ?? 0, seenMs: host.startMs }
  }

  get bytes(): number {
    return this.index.bytes + this.#addedBytes
  }

  /** A step that has cleaned up in an earlier run, and that this run has not come to. */
  get unreachedCleanUp(): string | undefined {
    return this.index.cleanUps.values().find((name) => !this.called.has(name))
  }

  /** New work waits until the replay has reached all clean-ups, because it might need what they have freed. */
  heldBack(): OpenCall | undefined {
    const hasNews = (): boolean => this.unreachedCleanUp === undefined
    return hasNews() ? undefined : { isOpen: true, isHeld: true, untilMs: () => Infinity, hasNews }
  }

  /** The time of the backend up to which the run knows all entries. */
  get knownMs(): number {
    return this.#view.nowMs
  }

  /** The time of the backend, or a little less. */
  get nowMs(): number {
    return this.#view.nowMs + this.terms.clock.monotonicMs() - this.#view.seenMs
  }

  async load(view: JournalView, seenMs: number): Promise<void> {
    const { host } = this
    const { lease, reports } = host
    await this.index.load({ ...view, attempt: lease.attempt }, (index) =>
      reports.insist(() => lease.entries(index)),
    )
    if (host === this.host && seenMs >= this.#view.seenMs)
      this.#view = { nowMs: view.nowMs, seenMs }
  }

  /** Reads on under a later lease. False if its journal is not the one that this run knows, as after a restore. */
  async moveTo(host: RunHost): Promise<boolean> {
    const { lease, reports, startMs } = host
    const { entries } = this.index
    const [view, known] = [lease.journal, entries.length]
    if (view === undefined || view.length < known) return false
    if (view.retriedAt !== this.host.lease.journal?.retriedAt) return false
    this.host = host
    const written = this.#written !== undefined && this.#written.from >= known && this.#written
    if (!written && known > 0) {
      const [last] = await reports.insist(() => lease.entries(known - 1))
      if (last?.atMs !== entries[known - 1]?.atMs) return false
    }
    await this.load(view, startMs)
    this.#addedBytes = 0
    if (written && !entries.slice(written.from).some((one) => isSame(one, written.entry)))
      return false
    for (const holds of this.rights.values()) if (!(await holds())) return false
    return true
  }

  /** Undefined if the lease has no services. */
  async ask<Value>(call: (services: StepServices) => Promise<Value>): Promise<Value | undefined> {
    const { lease, reports } = this.host
    const services = lease.services?.()
    return services && (await reports.insist(() => call(services)))
  }

  append(...entries: readonly NewEntry[]): Promise<void> {
    const entry = entries.at(-1)
    if (entry === undefined) return this.#stored
    for (const { kind, data } of entries) if (kind !== 'child') this.#addedBytes += data.length
    this.#written = { entry, from: this.index.entries.length }
    this.#stored = this.host.reports.append(entries)
    // The attempt learns of a refusal by itself.
    this.#stored.catch(() => {})
    return this.#stored
  }

  /** The handler goes on with these entries, so the failures that it has awaited are final. */
  goOn(...entries: readonly NewEntry[]): Promise<void> | undefined {
    const all = [...this.failures.takeCaught(), ...entries]
    return all.length === 0 ? undefined : this.append(...all)
  }

  /** Resolves in the order of its calls. */
  async decide(call: CallKind, name: string, facts: Partial<StoredOutcome>): Promise<Outcome> {
    const outcome = { ...blankOutcome, ...facts, call, order: ++this.index.lastOrder }
    if (outcome.fault !== undefined) this.failures.add(name, outcome)
    else if (call === 'step') void this.append(outcomeEntry(name, outcome))
    else void this.goOn(outcomeEntry(name, outcome))
    await this.#stored
    return outcome
  }

  decideCancelled(call: CallKind, name: string): Promise<Outcome> {
    const { code, message } = cancelledJob(this.host.lease.id)
    return this.decide(call, name, { fault: { code, message } })
  }

  /** Waits that are over together end in the order of their calls, however long their checks take. */
  inTurn<Value>(look: () => Value | Promise<Value>): Promise<Value> {
    return this.#waitMutex.run(look)
  }
}

/** The start of a child comes back without its data. */
function isSame(read: NewEntry, written: NewEntry): boolean {
  if (read.kind !== written.kind || read.name !== written.name) return false
  return read.kind === 'child' || equalBytes(read.data, written.data)
}
