// The attempts that a worker has from one source, until each has ended there.

import type { Clock, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Assignment, Consumer, JobSource, Lease, LeasedAttempt, Report } from './backend.ts'
import { hasCode, type JobError, lostLease } from './errors.ts'
import type { JournalEntry, SenderStanding, StepServices } from './journal.ts'
import { retentionMs } from './limits.ts'
import type { Hold } from './rpc/records.ts'

/** How the attempts of a source reach their backend. */
export interface HoldCalls {
  readonly from: Lease['from']
  stored(hold: Hold, index: number): Promise<readonly Uint8Array[]>
  entries(hold: Hold, index: number): Promise<readonly JournalEntry[]>
  services?(hold: Hold): StepServices
  readonly checkChild?: Lease['checkChild']
  readonly admits?: Lease['admits']
  readonly mayTrace?: Lease['mayTrace']
  readonly wake?: Lease['wake']
  standingOf?(hold: Hold, sender: AgentId): Promise<SenderStanding>
  skipTree?(id: string): Promise<string | undefined>
  report(hold: Hold, report: Report): Promise<void>
  pipeline?(hold: Hold, report: Report): Promise<boolean> | undefined
}

interface Held extends Hold {
  attempt: LeasedAttempt | undefined
  /** Its last report has left. Only the answer to that tells whether it counts. */
  isEnding: boolean
}

export class Holds {
  readonly #consumer: Consumer
  readonly #source: JobSource
  readonly #held = new Map<string, Held>()
  #retention: readonly Timer[] = []

  constructor(consumer: Consumer, source: JobSource) {
    this.#consumer = consumer
    this.#source = source
  }

  get size(): number {
    return this.#held.size
  }

  get all(): readonly Hold[] {
    return [...this.#held.values()]
  }

  take(assignment: Assignment, calls: HoldCalls): void {
    const { id, fence } = assignment
    const name = `${id} ${fence}`
    if (this.#held.has(name)) return
    const held: Held = { id, fence, attempt: undefined, isEnding: false }
    this.#held.set(name, held)
    const report = async (given: Report) => {
      held.isEnding = given.outcome !== 'running'
      try {
        await calls.report(held, given)
        if (held.isEnding) this.#held.delete(name)
      } catch (error) {
        if (!isPassing(error)) this.#held.delete(name)
        throw error
      }
    }
    const stored = (index: number) => calls.stored(held, index)
    held.attempt = this.#consumer.take(this.#source, {
      ...assignment,
      from: calls.from,
      stored,
      entries: (index) => calls.entries(held, index),
      services: calls.services && (() => calls.services?.({ id, fence }) as StepServices),
      checkChild: calls.checkChild,
      admits: calls.admits,
      mayTrace: calls.mayTrace,
      wake: calls.wake,
      standingOf: async (sender) => (await calls.standingOf?.({ id, fence }, sender)) ?? 'unknown',
      skipTree: async () => await calls.skipTree?.(id),
      report,
      pipeline: (given) => calls.pipeline?.(held, given),
    })
  }

  revoke({ id, fence }: Hold, reason: JobError): void {
    const name = `${id} ${fence}`
    const held = this.#held.get(name)
    if (held === undefined || held.isEnding) return
    this.#held.delete(name)
    held.attempt?.lose(reason)
  }

  hasResult({ id, fence }: Hold): boolean {
    return this.#held.get(`${id} ${fence}`)?.attempt?.hasResult === true
  }

  /**
   * The backend has been silent for a whole lease. The attempts are kept, so that their results count
   * when it is back. `dropped` is called for each that is given up before that.
   */
  expire(parts: { clock: Clock; isDurable: boolean; dropped(hold: Hold): void }): void {
    const dropAfter = (delayMs: number, keepsResults: boolean) =>
      parts.clock.setTimer(delayMs, () => {
        for (const [name, held] of this.#held) {
          if (keepsResults && held.attempt?.hasResult) continue
          this.#held.delete(name)
          held.attempt?.lose(lostLease(held.id))
          parts.dropped(held)
        }
      })
    this.renew()
    if (this.#held.size === 0) return
    this.#retention = parts.isDurable
      ? [dropAfter(retentionMs.unfinished, true), dropAfter(retentionMs.finished, false)]
      : [dropAfter(retentionMs.volatile, false)]
    for (const { attempt } of this.#held.values()) attempt?.expire()
  }

  /** The backend answers again. */
  renew(): void {
    for (const timer of this.#retention) timer.cancel()
    this.#retention = []
  }

  loseAll(reasonOf: (id: string) => JobError): void {
    this.renew()
    const all = [...this.#held.values()]
    this.#held.clear()
    for (const { id, attempt } of all) attempt?.lose(reasonOf(id))
  }
}

/** After these, a call of a lease is repeated. */
export function isPassing(error: unknown): boolean {
  return hasCode(error, 'JOB_UNREACHABLE', 'JOB_STORE', 'JOB_FULL')
}
