// One attempt of a job at its worker, from its lease to its last report.

import { type Timer, type TraceSpan, withoutCauses } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { Refusal } from '@myelin/fabric'
import type { Admission, Applicant } from './admission.ts'
import { AttemptReports, type Ending } from './attempt-reports.ts'
import type { Lease, LeasedAttempt } from './backend.ts'
import { asleep, hasCode, jobError, lostLease } from './errors.ts'
import { detailsOf, reasonOf, redactedReasonOf } from './handler-errors.ts'
import type { RunEnd } from './handler-run.ts'
import type { KeptRuns } from './kept-runs.ts'
import { LeasedRun, type LeasedTerms, type LeaseHost } from './leased-run.ts'
import { callMsDefault, lossGraceMs, reasonLengthMax } from './limits.ts'
import { resultLeaf, taskDigest } from './result-proof.ts'
import { spanFacts } from './spans.ts'
import type { Suspension } from './steps/run-journal.ts'

export interface AttemptParts extends LeasedTerms {
  readonly graceMs: number
  readonly concurrency: number
  /** Shared by the workers whose handlers run in one process. */
  readonly admission: Admission
  readonly waits: { readonly parent: { run<Value>(id: string, work: () => Value): Value } }
  readonly kept: KeptRuns
  sign(leaf: Uint8Array): Promise<Uint8Array>
  /** Called once, when the attempt gives up its slot. */
  vacated(): void
  /** Called once, when nothing is left to report. */
  ended(attempt: Attempt, outcome: AttemptOutcome | 'returned', durationMs: number): void
}

export type AttemptOutcome = 'done' | 'failed' | 'cancelled' | 'lost' | 'handover' | 'asleep'

/** The outcomes with which a worker can end an attempt whose handler is running. */
type Interruption = 'failed' | 'refused' | 'lost' | 'handover'

export class Attempt implements LeasedAttempt {
  readonly id: string
  /** What the attempt reports last, once that is known. */
  ending: Ending | undefined
  /** Whether its lease has ended while the backend was silent. */
  isExpired = false
  readonly #applicant: Applicant
  readonly #parts: AttemptParts
  readonly #lease: Lease
  readonly #reports: AttemptReports
  readonly #span: TraceSpan
  readonly #startMs: number
  #leased: LeasedRun | undefined
  #aborted: { readonly reason: unknown } | undefined
  /** That of the time limit, and after an abort that of the grace. */
  #timer: Timer | undefined
  #isRunning = true
  /** Whether the handler was called, or the backend was told that it would be. */
  #hasBegun = false
  #isHandlerCalled = false
  #isWithdrawn = false
  #hasSlot = true
  #isOver = false

  constructor(lease: Lease, parts: AttemptParts) {
    const { clock, queue, tracer } = parts
    this.#parts = parts
    this.#lease = lease
    this.id = lease.id
    this.#applicant = { worker: parts, isolation: lease.isolation, admit: () => this.#admitted() }
    this.#startMs = clock.monotonicMs()
    this.#reports = new AttemptReports({
      lease,
      clock,
      ending: () => this.#isRunning || this.#vacate(),
      refused: (error) => this.lose(error),
    })
    this.#span = tracer.begin(`process ${queue}`, {
      kind: 'consumer',
      parent: lease.trace,
      attributes: { ...spanFacts(queue, lease.id), 'myelin.job.attempt': lease.attempt },
    })
  }

  /** Whether it has stored a step. */
  get hasProgressed(): boolean {
    return this.#reports.hasStoredStep
  }

  get lease(): Lease {
    return this.#lease
  }

  /** Whether its job has a parent, or sleeps for a child. */
  get isInTree(): boolean {
    return this.#lease.hasParent === true || (this.ending?.sleep?.children ?? 0) > 0
  }

  get hasResult(): boolean {
    return this.ending?.outcome === 'done'
  }

  /** Calls the handler in a later microtask, or when the isolation of the job allows it. */
  start(): void {
    this.#parts.admission.enter(this.#applicant)
  }

  /** Ends the attempt from this side, unless the handler has ended. */
  interrupt(outcome: Interruption, reason: Error): void {
    if (!this.#isRunning || this.#aborted !== undefined) return
    void this.#report(this.#hasBegun ? { outcome, error: reason.message } : { outcome: 'returned' })
    this.#abort(reason)
  }

  /** Gives the job back if it has not begun, and otherwise before its next step. */
  withdraw(): void {
    this.#isWithdrawn = true
    this.#giveBack()
  }

  #giveBack(): void {
    if (!this.#hasBegun) this.interrupt('handover', lostLease(this.id))
  }

  endIsolation(): void {
    if (this.#lease.isolation !== undefined) this.#parts.admission.endIsolation(this.#applicant)
  }

  expire(): void {
    this.isExpired = true
    this.endIsolation()
    if (!this.#isRunning) this.#vacate()
    else if (!this.#lease.isOnlyAttempt) {
      const reason = lostLease(this.id)
      this.interrupt('handover', reason)
      this.#reports.releaseHandler(reason)
    }
  }

  /** The job is no longer this attempt's. */
  lose(reason: unknown): void {
    this.#reports.stop(reason)
    if (this.#isRunning) this.#abort(reason)
    if (this.ending === undefined)
      this.#end(hasCode(reason, 'JOB_CANCELLED') ? 'cancelled' : 'lost', reason)
  }

  #admitted(): void {
    const pace = () => this.#parts.admission.pace(() => void this.#run())
    const { isolation } = this.#lease
    if (isolation === undefined) pace()
    else if (this.#isLate(isolation.durationMs)) this.#giveBack()
    else {
      this.#hasBegun = true
      // A refusal ends the attempt through `lose`.
      this.#unlessStalled(this.#reports.confirmStart()).then(pace, () => {})
    }
  }

  /** Whether the keeper has been counting the time limit while other jobs held this one up. */
  #isLate(allowedMs: number): boolean {
    if (this.#lease.timeLimitMs === undefined) return false
    return this.#parts.clock.monotonicMs() - this.#startMs > allowedMs + lossGraceMs / 2
  }

  /** A backend that does not answer must not hold up the jobs of others. */
  #unlessStalled(answer: Promise<void>): Promise<void> {
    if (this.#lease.isolation === undefined) return answer
    const timer = this.#parts.clock.setTimer(callMsDefault, () => this.endIsolation())
    return answer.finally(() => timer.cancel())
  }

  /** Never rejects. */
  async #run(): Promise<void> {
    const { clock } = this.#parts
    const { timeLimitMs } = this.#lease
    if (this.#isLate(0)) this.#giveBack()
    if (this.#aborted !== undefined) return
    this.#hasBegun = true
    this.#isHandlerCalled = true
    if (timeLimitMs !== undefined)
      this.#timer = clock.setTimer(timeLimitMs, () =>
        this.interrupt('failed', jobError('JOB_TIME_LIMIT', timeLimitText(timeLimitMs))),
      )
    const end = await new Promise<RunEnd | undefined>((resolve) => this.#call(resolve))
    const ending =
      end && (await this.#endingOf(end).catch((error: unknown) => this.#failureOf(error)))
    this.#isRunning = false
    this.#timer?.cancel()
    if (this.isExpired) this.#vacate()
    if (ending !== undefined && this.#aborted === undefined) await this.#report(ending)
    this.#vacate()
  }

  /** Begins the handler, or lets it go on. `ended` gets nothing if the attempt has no handler any more. */
  async #call(ended: (end: RunEnd | undefined) => void): Promise<void> {
    const host: LeaseHost = {
      lease: this.#lease,
      reports: this.#reports,
      startMs: this.#startMs,
      trace: this.#span.trace,
      isClosing: () => this.#isWithdrawn,
      sleepDelayMs: () => this.#parts.kept.sleepDelays.of(this.id),
      interrupt: (outcome, reason) => this.interrupt(outcome, reason),
      suspend: (suspension) => {
        if (!this.#isRunning || this.#aborted !== undefined) return
        this.#suspend(suspension)
        ended(undefined)
      },
      ended,
    }
    const kept = this.#parts.kept.take(this.#lease)
    const isReady = kept !== undefined && (await kept.isStored) && (await kept.run.prepare(host))
    if (isReady && this.#aborted === undefined && !kept.run.handler.isAborted) {
      this.#leased = kept.run
      return this.#parts.waits.parent.run(this.id, () => kept.run.resume(host))
    }
    kept?.run.handler.drop()
    if (this.#aborted !== undefined) return ended(undefined)
    const run = new LeasedRun(this.#parts, host)
    this.#leased = run
    void this.#parts.waits.parent.run(this.id, () => this.#span.run(() => run.handler.start()))
  }

  async #endingOf(end: RunEnd): Promise<Ending> {
    if (this.#aborted !== undefined) return { outcome: 'lost' }
    if ('error' in end) return this.#verdictOn(end.error)
    const { id, fence, input } = this.#lease
    const { queue, sign } = this.#parts
    this.#timer?.cancel()
    const proof = await sign(resultLeaf(id, fence, taskDigest(queue, input), end.result))
    return { outcome: 'done', result: end.result, proof }
  }

  /** The failure of a step that has used up its own attempts is not worth those of the job. */
  #verdictOn(thrown: unknown): Ending {
    const failure = this.#failureOf(thrown)
    const { error = '' } = failure
    const verdict = this.#leased?.verdictOn(thrown)
    if (verdict === undefined) return failure
    const advised =
      error.slice(0, reasonLengthMax - verdict.advice.length).toWellFormed() + verdict.advice
    return { ...failure, error: advised, ...(verdict.isLast && { outcome: 'refused' }) }
  }

  #suspend({ sleep, remark, failure, isMisfit = false, isResumable }: Suspension): void {
    const { clock, logger, kept } = this.#parts
    const run = this.#leased as LeasedRun
    this.#isRunning = false
    this.#timer?.cancel()
    const ending =
      failure === undefined
        ? { outcome: 'asleep' as const, error: remark }
        : this.#failureOf(failure, failure.cause)
    const reporting = this.#report({ ...ending, sleep })
    this.#aborted = { reason: undefined }
    const startMs = clock.monotonicMs()
    const { id, fence, wake } = this.#lease
    const onGoingOn = (): void =>
      void kept.sleepDelays.wake({
        id,
        wake: async () => (await reporting) && (await wake?.({ id, fence })) === true,
        sleptMs: clock.monotonicMs() - startMs,
        isMisfit,
        logger,
      })
    run.suspend(reporting, sleep.isRetry ? undefined : onGoingOn)
    if (isResumable) kept.add(this.#lease, run, reporting)
    else run.handler.drop(asleep(id, isMisfit ? 'changed_code' : undefined))
    this.#vacate()
  }

  /** `shown` is what the programmer gets to see. */
  #failureOf(error: unknown, shown: unknown = error): Ending {
    if (error instanceof Refusal) return { outcome: 'refused', error: reasonOf(error.message) }
    const { logger, queue, decode } = this.#parts
    const { id: job, attempt } = this.#lease
    // Only a program at the door has a decoder, and it prints its exceptions itself.
    const isCancellation = hasCode(error, 'JOB_CANCELLED') && this.#leased?.isCancelled
    if (this.#aborted === undefined && decode === undefined && !isCancellation)
      logger.log('warn', 'job-handler-failed', { queue, job, attempt, ...exceptionFields(shown) })
    if (!this.#parts.sharesStacks(this.#lease))
      return { outcome: 'failed', error: withoutCauses(redactedReasonOf(error)) }
    return { outcome: 'failed', ...detailsOf(error) }
  }

  /** Resolves with whether the backend has stored it. */
  async #report(ending: Ending): Promise<boolean> {
    this.ending = ending
    try {
      await this.#unlessStalled(this.#reports.end(ending))
      this.#end(ending.outcome === 'refused' ? 'failed' : ending.outcome, ending.error)
      return true
    } catch (error) {
      this.#end(hasCode(error, 'JOB_CANCELLED') ? 'cancelled' : 'lost', error)
      return false
    }
  }

  #abort(reason: unknown): void {
    if (this.#aborted !== undefined) return
    const { clock, graceMs, logger, queue } = this.#parts
    this.#aborted = { reason }
    this.#timer?.cancel()
    this.#timer = clock.setTimer(graceMs, () => {
      logger.log('warn', 'job-handler-abandoned', { queue, job: this.#lease.id, graceMs })
      this.#vacate()
    })
    if (!this.#isHandlerCalled) this.#vacate()
    this.#leased?.handler.abort(reason)
  }

  #vacate(): void {
    if (!this.#hasSlot) return
    this.#timer?.cancel()
    this.#hasSlot = false
    // A job that runs alone would also be blamed for a crash before its last report is stored.
    if (this.#isOver || !this.#lease.isolation?.isAlone)
      this.#parts.admission.leave(this.#applicant)
    this.#parts.vacated()
  }

  #end(outcome: AttemptOutcome | 'returned', why: unknown): void {
    if (this.#isOver) return
    this.#isOver = true
    if (!this.#hasSlot) this.#parts.admission.leave(this.#applicant)
    const { logger, queue, clock, ended } = this.#parts
    const { id: job, attempt } = this.#lease
    if (outcome === 'failed' || outcome === 'lost')
      logger.log('warn', `job-attempt-${outcome}`, { queue, job, attempt, reason: reasonOf(why) })
    // The reason may quote the input, which no span contains.
    this.#span.end(outcome === 'done' || outcome === 'asleep' ? undefined : outcome)
    ended(this, outcome, clock.monotonicMs() - this.#startMs)
  }
}

export function timeLimitText(timeLimitMs: number): string {
  return `the attempt has run for longer than its time limit of ${timeLimitMs} ms`
}
