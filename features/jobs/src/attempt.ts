// One run of a handler, from its lease to its last report.

import type { Clock, Logger, Timer, Tracer, TraceSpan } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { Refusal } from '@myelin/fabric'
import type { Admission, Applicant } from './admission.ts'
import { AttemptReports, type Ending } from './attempt-reports.ts'
import type { Lease, LeasedAttempt } from './backend.ts'
import type { ChildWaits } from './child-waits.ts'
import { hasCode, type JobError, jobError, lostLease } from './errors.ts'
import type { RunningJob } from './handler.ts'
import { detailsOf, reasonOf, revealsCause } from './handler-errors.ts'
import { callMsDefault, lossGraceMs } from './limits.ts'
import { isParts, type PartSink, streamParts } from './part-stream.ts'
import { resultLeaf, taskDigest } from './result-proof.ts'
import { HandlerSteps, stepMethods } from './steps/handler-steps.ts'
import { Replay, type ReplayParts } from './steps/replay.ts'
import { decodeValue, encodeValue, type ValueKind } from './values.ts'
import { warnOfSharedCause } from './warnings.ts'

export interface AttemptParts extends Pick<ReplayParts, 'mayAnswer'> {
  readonly queue: string
  /** Only one with `decode` gets the second argument, since its program runs the steps. */
  handler(job: RunningJob, replay?: () => Replay): unknown
  readonly graceMs: number
  readonly concurrency: number
  /** Shared by the workers whose handlers run in one process. */
  readonly admission: Admission
  readonly waits: ChildWaits
  /** Whether the causes and the stack of an error go to the backend. */
  readonly sharesStacks: boolean
  /** The agent of the worker. */
  readonly self?: string | undefined
  readonly clock: Clock
  readonly logger: Logger
  readonly tracer: Tracer
  /** What the handler gets for its input and checkpoint. */
  readonly decode?: typeof decodeValue | undefined
  sign(leaf: Uint8Array): Promise<Uint8Array>
  /** Called once, when the attempt gives up its slot. */
  vacated(): void
  /** Called once, when nothing is left to report. */
  ended(attempt: Attempt, outcome: AttemptOutcome | 'returned', durationMs: number): void
}

export type AttemptOutcome = 'done' | 'failed' | 'cancelled' | 'lost' | 'handover' | 'asleep'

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
  #replay: Replay | undefined
  #steps: HandlerSteps | undefined
  #stop: AbortController | undefined
  #aborted: { readonly reason: unknown } | undefined
  /** That of the time limit, and after an abort that of the grace. */
  #timer: Timer | undefined
  #isRunning = true
  /** Whether the handler was called, or the backend was told that it would be. */
  #hasBegun = false
  #isHandlerCalled = false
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

  get hasResult(): boolean {
    return this.ending?.outcome === 'done'
  }

  /** Calls the handler in a later microtask, or when the isolation of the job allows it. */
  start(): void {
    this.#parts.admission.enter(this.#applicant)
  }

  /** Ends the attempt from this side, unless the handler has ended. */
  interrupt(outcome: 'failed' | 'refused' | 'lost' | 'handover', reason: JobError): void {
    if (!this.#isRunning || this.#aborted !== undefined) return
    void this.#report(this.#hasBegun ? { outcome, error: reason.message } : { outcome: 'returned' })
    this.#abort(reason)
  }

  /** Gives the job back if it has not begun. */
  withdraw(): void {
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
    else if (this.#isLate(isolation.durationMs)) this.withdraw()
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
    if (this.#isLate(0)) this.withdraw()
    if (this.#aborted !== undefined) return
    this.#hasBegun = true
    this.#isHandlerCalled = true
    if (timeLimitMs !== undefined)
      this.#timer = clock.setTimer(timeLimitMs, () =>
        this.interrupt('failed', jobError('JOB_TIME_LIMIT', timeLimitText(timeLimitMs))),
      )
    const working = this.#parts.waits.parent.run(this.id, () => this.#work())
    const ending = await working.catch((error: unknown) => this.#failureOf(error))
    // Steps beside the one that has failed are paid for, so they are stored.
    if (this.#steps !== undefined) await this.#steps.drain({ hasFailed: true })
    this.#isRunning = false
    this.#timer?.cancel()
    if (this.isExpired) this.#vacate()
    if (this.#aborted === undefined) await this.#report(ending)
    this.#vacate()
  }

  #failureOf(error: unknown): Ending {
    if (error instanceof Refusal) return { outcome: 'refused', error: reasonOf(error.message) }
    const { logger, queue, decode, sharesStacks, self } = this.#parts
    const { id: job, attempt, from, submitter } = this.#lease
    // Only a program at the door has a decoder, and it prints its exceptions itself.
    if (this.#aborted === undefined && decode === undefined)
      logger.log('warn', 'job-handler-failed', { queue, job, attempt, ...exceptionFields(error) })
    if (!sharesStacks) return { outcome: 'failed', error: reasonOf(error) }
    const details = detailsOf(error)
    const isForOthers = this.#aborted === undefined && (from !== self || submitter !== self)
    if (isForOthers && revealsCause(error, details.error)) warnOfSharedCause()
    return { outcome: 'failed', ...details }
  }

  async #work(): Promise<Ending> {
    const { id, fence, input, journal } = this.#lease
    const { queue, handler, sign, decode } = this.#parts
    if (journal?.length) await this.#openReplay().load()
    if (this.#aborted !== undefined) return { outcome: 'lost' }
    const job = this.#describe()
    const returned = await (decode ? handler(job, () => this.#openReplay()) : handler(job))
    const result = encodeOrRefuse(
      'result',
      isParts(returned) ? await streamParts(returned, this.#sink()) : returned,
    )
    // A step that has lost a race may still be running.
    if (this.#steps?.isRetrying) await this.#steps.drain({ hasFailed: false })
    this.#steps?.stop()
    if (this.#aborted !== undefined) return { outcome: 'lost' }
    this.#timer?.cancel()
    const proof = await sign(resultLeaf(id, fence, taskDigest(queue, input), result))
    return { outcome: 'done', result, proof }
  }

  #describe(): RunningJob {
    const { id, from, submitter, attempt, fence, input, checkpoint } = this.#lease
    const { decode = decodeValue } = this.#parts
    const { step, sleep, receive, child, retryAfter } = stepMethods(() => this.#openSteps())
    const signalOf = () => {
      this.#stop ??= new AbortController()
      if (this.#aborted !== undefined) this.#stop.abort(this.#aborted.reason)
      return this.#stop.signal
    }
    return {
      id,
      queue: this.#parts.queue,
      from,
      submitter,
      attempt,
      fence,
      trace: this.#span.trace,
      input: refusing(() => decode('input', input)),
      checkpoint: checkpoint && refusing(() => decode('checkpoint', checkpoint.value)),
      // Most short handlers never ask for it.
      get signal() {
        return signalOf()
      },
      step,
      sleep,
      receive,
      child,
      retryAfter,
      save: (value) => {
        void this.#replay?.storeCaught()
        const saving = (async () => await this.#reports.save(encodeValue('checkpoint', value)))()
        // A handler may leave the promise alone. The loss of its lease must not end the process then.
        saving.catch((error: unknown) => {
          if (hasCode(error, 'JOB_INPUT'))
            this.#parts.logger.log('warn', 'job-checkpoint-refused', {
              job: id,
              reason: error.message,
            })
        })
        this.#steps?.hold(saving)
        return saving
      },
    }
  }

  #sink(): PartSink {
    return {
      clock: this.#parts.clock,
      isStopped: () => this.#aborted !== undefined,
      add: (part) => {
        this.#replay?.output.catchUp()
        this.#reports.add(encodeOrRefuse('part', part))
        return this.#reports.isFull ? this.#reports.room() : undefined
      },
      paused: (wait) => this.#steps?.hold(wait),
    }
  }

  #openReplay(): Replay {
    this.#replay ??= new Replay({
      ...this.#parts,
      lease: this.#lease,
      reports: this.#reports,
      startMs: this.#startMs,
      trace: this.#span.trace,
      interrupt: (outcome, reason) => this.interrupt(outcome, reason),
      suspend: (sleep, error) => {
        if (!this.#isRunning || this.#aborted !== undefined) return
        this.#isRunning = false
        void this.#report({ outcome: 'asleep', sleep, error })
        this.#abort(jobError('JOB_ASLEEP', `the job ${this.id} has gone to sleep`))
        this.#timer?.cancel()
        this.#vacate()
      },
    })
    return this.#replay
  }

  #openSteps(): HandlerSteps {
    this.#steps ??= new HandlerSteps(this.#openReplay(), this.#parts.clock)
    if (this.#aborted !== undefined || !this.#isRunning) this.#steps.stop(this.#aborted?.reason)
    return this.#steps
  }

  async #report(ending: Ending): Promise<void> {
    this.ending = ending
    try {
      await this.#unlessStalled(this.#reports.end(ending))
      this.#end(ending.outcome === 'refused' ? 'failed' : ending.outcome, ending.error)
    } catch (error) {
      this.#end(hasCode(error, 'JOB_CANCELLED') ? 'cancelled' : 'lost', error)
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
    this.#steps?.stop(reason)
    this.#stop?.abort(reason)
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

/** By the conventions of OpenTelemetry for messaging. */
export function spanFacts(queue: string, id: string): Record<string, string> {
  return {
    'messaging.system': 'myelin',
    'messaging.destination.name': queue,
    'messaging.message.id': id,
  }
}

export function timeLimitText(timeLimitMs: number): string {
  return `the attempt has run for longer than its time limit of ${timeLimitMs} ms`
}

function encodeOrRefuse(kind: ValueKind, value: unknown): Uint8Array {
  return refusing(() => encodeValue(kind, value))
}

/** Another attempt would fail at the same value. */
function refusing<Value>(convert: () => Value): Value {
  try {
    return convert()
  } catch (error) {
    throw new Refusal((error as Error).message)
  }
}
