// The agent's side of one attempt whose steps an attached program replays (attached/attached-run.ts).
// Its reports take effect in the order of their calls.

import { describeError } from '@myelin/base'
import type { Checked } from '@myelin/base/check'
import type { AttemptRelay, RelayedEnd, RelayHost } from '../attempt-relay.ts'
import type { Outcome } from '../backend.ts'
import { type JobError, jobError } from '../errors.ts'
import { reasonOf } from '../handler-errors.ts'
import type { StepServices } from '../journal.ts'
import { stackLengthMax } from '../limits.ts'
import type { ValueKind } from '../values.ts'
import { fromStored } from './program-values.ts'
import type { LeaseQuery, RelayedLease, RelayReport, relayMethods } from './relay-protocol.ts'

type LeaseAnswer = Checked<(typeof relayMethods)['job-lease']['result']>

export interface RelayEvents {
  withdrawn(): void
  /** Called at the first abort, unless the program has ended the run. */
  aborted(reason: JobError, outcome: Outcome | undefined): void
  /** Called once, when the program has ended the run or has gone. */
  ended(): void
}

export class RelayedAttempt implements AttemptRelay {
  readonly #host: RelayHost
  readonly #events: RelayEvents
  readonly #settled = Promise.withResolvers<{ readonly reason: unknown } | undefined>()
  #serial = 0
  #aborted: { readonly reason: unknown } | undefined
  #hasEnded = false

  constructor(host: RelayHost, events: RelayEvents) {
    this.#host = host
    this.#events = events
  }

  withdraw(): void {
    this.#events.withdrawn()
  }

  /** What the program needs of the lease. `nowMs` is by the monotonic clock. */
  describe(nowMs: number): Omit<RelayedLease, 'kind' | 'run'> {
    const { lease, trace, startMs } = this.#host
    const { id, submitter, input, attempt, fence, checkpoint, parts, isOnlyAttempt, journal } =
      lease
    const stored = { input, checkpoint, parts, journal, hasParent: lease.hasParent }
    return {
      assignment: { id, submitter, attempt, fence, trace, isOnlyAttempt, ...stored },
      from: lease.from,
      sharesStacks: this.#host.sharesStacks,
      ageMs: nowMs - startMs,
      mayTrace: lease.mayTrace?.() !== false,
      hasServices: lease.services !== undefined,
      checksChildren: lease.checkChild !== undefined,
    }
  }

  /** Resolves when the backend has stored it, or for parts when there is room for more. */
  async report(given: RelayReport): Promise<void> {
    const { reports } = this.#host
    const { serial, continueAt, parts, checkpoint, entries, interruption, end } = given
    // Otherwise a job could be done although the door has refused one of its parts or steps.
    if (serial !== ++this.#serial)
      this.#host.interrupt('failed', jobError('JOB_PROTOCOL', 'a report of its program is missing'))
    if (end !== undefined) return await this.#end(end)
    if (interruption !== undefined) {
      this.#host.interrupt(interruption.outcome, jobError('JOB_LOST', reasonOf(interruption.error)))
      return await this.#stored()
    }
    if (this.#aborted !== undefined) throw this.#aborted.reason
    if (continueAt !== undefined) reports.continueAt(continueAt)
    else if (checkpoint !== undefined) await reports.save(this.#checked('checkpoint', checkpoint))
    else if (entries !== undefined)
      await reports.append(entries.map((one) => ({ ...one, data: new Uint8Array(one.data) })))
    else {
      for (const part of parts ?? []) reports.add(this.#checked('part', part))
      if (reports.isFull) await reports.room()
    }
  }

  /** Waits while the backend is away. */
  async ask(query: LeaseQuery, signal: AbortSignal): Promise<LeaseAnswer> {
    const { entriesFrom, news, takeStart, sender, child } = query
    if (sender !== undefined) return { isAccepted: await this.#host.acceptsSender(sender) }
    const { lease, reports } = this.#host
    return await reports.insist(async () => {
      signal.throwIfAborted()
      if (entriesFrom !== undefined) return { entries: await lease.entries(entriesFrom) }
      if (child !== undefined) return (await lease.checkChild?.(child)) ?? {}
      if (news !== undefined) return { view: await this.#services().news(news.after, signal) }
      if (takeStart !== undefined) return { waitMs: await this.#services().takeStart(takeStart) }
      return { terms: await this.#services().stepTerms() }
    })
  }

  abort(reason: unknown, outcome?: Outcome): void {
    if (this.#aborted !== undefined) return
    this.#aborted = { reason }
    if (!this.#hasEnded) this.#events.aborted(reason as JobError, outcome)
  }

  settle(failure: { readonly reason: unknown } | undefined): void {
    this.#settled.resolve(failure)
  }

  /** The program will report nothing more. Without an end, the job goes to another worker. */
  leave(end?: RelayedEnd): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    if (end === undefined)
      this.#host.interrupt('handover', jobError('JOB_CLOSED', 'its worker has stopped'))
    this.#host.ended(end)
    this.#events.ended()
  }

  async #end({ result, ending }: NonNullable<RelayReport['end']>): Promise<void> {
    let end: RelayedEnd | undefined
    try {
      if (this.#aborted !== undefined) throw this.#aborted.reason
      if (result !== undefined) end = { result: this.#checked('result', result) }
      else if (ending !== undefined) {
        const { outcome, error, stack, sleep } = ending
        const texts = {
          error: error && reasonOf(error),
          stack: stack?.slice(0, stackLengthMax).toWellFormed(),
        }
        end = { ending: { outcome, ...texts, sleep: sleep && { delayMs: undefined, ...sleep } } }
      }
    } finally {
      this.leave(end)
    }
    await this.#stored()
  }

  async #stored(): Promise<void> {
    const failure = await this.#settled.promise
    if (failure !== undefined) throw failure.reason
  }

  /** Returns a copy. A value that cannot be stored makes the job dead, whatever the program reports then. */
  #checked(kind: ValueKind, bytes: Uint8Array): Uint8Array {
    try {
      return fromStored(kind, new Uint8Array(bytes)).bytes
    } catch (error) {
      this.#host.interrupt('refused', jobError('JOB_INPUT', describeError(error)))
      throw error
    }
  }

  #services(): StepServices {
    const services = this.#host.lease.services?.()
    if (services !== undefined) return services
    throw jobError('JOB_INPUT', 'the keeper of the queue has no services for steps')
  }
}
