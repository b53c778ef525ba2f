// One run of a handler in an attached program, from the agent's `job` to `job-finish`. The handler
// runs by the same code as under `createAgent`. The agent has the lease and the journal.

import type { LogFields, TraceSpan } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { programTracer } from '@myelin/base/tracing'
import { Refusal } from '@myelin/fabric'
import type { DoorMethods, ProgramDoor } from '@myelin/feature'
import { asleep, hasCode, type JobError, type JobErrorCode, jobError } from '../../errors.ts'
import { detailsOf, reasonOf } from '../../handler-errors.ts'
import { type HandlerHost, HandlerRun, type JobFacts, type RunEnd } from '../../handler-run.ts'
import type { EarlySleep, SleepDelays } from '../../sleep-delays.ts'
import { spanFacts } from '../../spans.ts'
import type { WorkTerms } from '../../work-terms.ts'
import { failureText } from '../program-failure.ts'
import type { JobMethods } from '../protocol.ts'
import type { Finishing, GivenJob, RunNews } from '../worker-protocol.ts'
import { AttachedReplay } from './attached-replay.ts'
import { asJobError, currentJob } from './job-calls.ts'
import { RunCalls } from './run-calls.ts'

/** How an attempt ends by the code of its abort, unless it has failed. */
const outcomes: Partial<Record<JobErrorCode, string>> = {
  JOB_CANCELLED: 'cancelled',
  JOB_CLOSED: 'handover',
  JOB_LOST: 'lost',
}

export interface RunParts {
  readonly door: ProgramDoor<JobMethods>
  readonly methods: DoorMethods<JobMethods>
  /** The number of the worker at its agent. */
  readonly worker: number
  readonly terms: WorkTerms
  readonly sleepDelays: SleepDelays
  /** The reason with which a run ends when the agent has gone. */
  readonly loss: JobError
  /** Called when the run needs no more news. */
  over(): void
}

export class AttachedRun implements HandlerHost {
  job: JobFacts
  readonly #parts: RunParts
  readonly #isReplay: boolean
  readonly #calls: RunCalls
  readonly #replay: AttachedReplay
  readonly #handler: HandlerRun
  readonly #aborted = Promise.withResolvers<unknown>()
  #reason: JobError | undefined
  #span: TraceSpan
  #isSpanOpen = false
  /** Set from the request to sleep until the wake-up. It resolves when the agent has agreed. */
  #sleep: PromiseWithResolvers<Pick<EarlySleep, 'isMisfit'>> | undefined
  #isFinished = false

  constructor(given: GivenJob, parts: RunParts) {
    const { door, terms, loss } = parts
    const [input, value] = [given.input, given.checkpoint] as [Uint8Array, Uint8Array | undefined]
    this.job = { ...given, input, checkpoint: value && { value } }
    this.#parts = parts
    this.#isReplay = given.isReplay
    this.#span = this.#beginSpan(given.trace)
    this.#calls = new RunCalls({
      ...parts,
      run: given.run,
      lost: () => this.#abort(loss),
      refused: (error) => this.#handler.isAborted || this.#replay.fail(error),
    })
    this.#replay = new AttachedReplay({
      calls: this.#calls,
      aborted: this.#aborted.promise,
      abort: (reason) => this.#abort(reason),
      suspending: ({ isRetry, failure }) => {
        if (failure !== undefined) this.#log('job-handler-failed', exceptionFields(failure.thrown))
        this.#suspend(isRetry)
      },
    })
    const { clock, logger } = door
    this.#handler = new HandlerRun({ ...terms, clock, logger, tracer: programTracer }, this)
  }

  get trace(): string | undefined {
    return this.#span.trace
  }

  start(): void {
    void currentJob.run(this.job.id, () => this.#span.run(() => this.#handler.start()))
  }

  take(news: RunNews): void {
    if (news.kind === 'news') this.#replay.onNews?.()
    else if (news.kind === 'abort')
      this.#abort(jobError(news.code as JobErrorCode, news.message, undefined, news))
    else if (news.kind === 'awake') {
      this.job = { ...this.job, attempt: news.attempt, fence: news.fence }
      this.#sleep = undefined
      this.#span = this.#beginSpan(news.trace)
      currentJob.run(this.job.id, () => this.#handler.resume())
    } else {
      this.#sleep?.resolve({ isMisfit: false })
      // If the handler goes on now, the agent drops the run at its call, unless the job has woken by then.
      this.#endSpan()
    }
  }

  /** The channel of its worker has ended. If the agent does not get its end, the job runs again. */
  lose(): void {
    this.#isFinished = true
    if (this.#sleep === undefined) this.#abort(this.#parts.loss)
    else this.#abort(asleep(this.job.id))
  }

  replay(): AttachedReplay {
    return this.#replay
  }

  load(): Promise<void> | undefined {
    return this.#isReplay ? this.#replay.load() : undefined
  }

  add(part: Uint8Array): Promise<void> | undefined {
    return this.#calls.add(part)
  }

  async save(checkpoint: Uint8Array): Promise<void> {
    if (hasCode(this.#reason, 'JOB_CANCELLED', 'JOB_LOST')) throw this.#reason
    if (!this.#handler.isRunning) throw jobError('JOB_LOST', 'the attempt has ended')
    void this.#replay.sendReplayed()
    await this.#calls.call('job-save', { checkpoint })
  }

  sleepDelayMs(): number {
    return this.#parts.sleepDelays.of(this.job.id)
  }

  async ended(end: RunEnd): Promise<void> {
    const confirming = this.#calls.confirmParts()
    if (confirming !== undefined) await confirming
    if (this.#handler.isAborted) return this.#finish({ error: 'the run was aborted' })
    this.#endSpan('error' in end ? 'failed' : undefined)
    void this.#replay.sendReplayed()
    this.#finish('error' in end ? this.#failureOf(end.error) : end)
  }

  #failureOf(thrown: unknown): Partial<Finishing> {
    const failedCalls = this.#handler.callsBehind(thrown)
    const isFinal = thrown instanceof Refusal
    const brief = { error: reasonOf(isFinal ? thrown.message : thrown), stack: undefined }
    const { error, stack } = isFinal ? brief : detailsOf(thrown)
    const isCancellation = hasCode(thrown, 'JOB_CANCELLED') && this.#replay.isCancelled
    if (!isFinal && !isCancellation) this.#log('job-handler-failed', exceptionFields(thrown))
    this.#log('job-attempt-failed', { reason: error })
    return { error: failureText(error, stack), isFinal, failedCalls }
  }

  #finish(ending: Partial<Finishing>): void {
    if (this.#isFinished) return
    this.#isFinished = true
    this.#parts.over()
    this.#calls.call('job-finish', ending).catch(() => {})
  }

  #abort(reason: JobError): void {
    if (this.#reason !== undefined) return
    this.#reason = reason
    this.#aborted.resolve(reason)
    this.#parts.over()
    if (reason === this.#parts.loss) this.#isFinished = true
    if (reason.code !== 'JOB_ASLEEP') {
      const outcome = outcomes[reason.code] ?? 'failed'
      if (outcome === 'failed' || outcome === 'lost')
        this.#log(`job-attempt-${outcome}`, { reason: reason.message })
      this.#endSpan(outcome)
      this.#handler.abort(reason)
      return
    }
    if (this.#sleep === undefined) this.#suspend(false)
    this.#sleep?.resolve({ isMisfit: reason.reason === 'changed_code' })
    this.#endSpan()
    this.#handler.drop(reason)
    // The calls of a sleeping handler never settle.
    this.#finish({ error: reason.message })
  }

  #suspend(isRetry: boolean): void {
    const { door, methods, worker, sleepDelays } = this.#parts
    const { id, from, fence } = this.job
    const sleep = Promise.withResolvers<Pick<EarlySleep, 'isMisfit'>>()
    this.#sleep = sleep
    if (isRetry) return
    const wake = () =>
      methods.call('job-wake', { worker, from, id, fence }).then(
        ({ isWoken }) => isWoken,
        (error: unknown) => Promise.reject(asJobError(door, error)),
      )
    const startMs = door.clock.monotonicMs()
    this.#handler.whenGoingOn(async () => {
      const sleptMs = door.clock.monotonicMs() - startMs
      await sleepDelays.wake({ id, wake, sleptMs, logger: door.logger, ...(await sleep.promise) })
    })
  }

  #beginSpan(parent: string | undefined): TraceSpan {
    const { queue } = this.#parts.terms
    const attributes = { ...spanFacts(queue, this.job.id), 'myelin.job.attempt': this.job.attempt }
    this.#isSpanOpen = true
    return programTracer.begin(`process ${queue}`, { kind: 'consumer', parent, attributes })
  }

  #endSpan(outcome?: string): void {
    if (this.#isSpanOpen) this.#span.end(outcome)
    this.#isSpanOpen = false
  }

  #log(event: string, fields: LogFields): void {
    const { door, terms } = this.#parts
    const facts = { queue: terms.queue, job: this.job.id, attempt: this.job.attempt }
    door.logger.log('warn', event, { ...facts, ...fields })
  }
}
