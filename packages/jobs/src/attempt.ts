// One run of a handler, from its lease to its last report.

import {
  type Clock,
  type Logger,
  sleep,
  type Timer,
  type Tracer,
  type TraceSpan,
} from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { AttemptReports, type Ending } from './attempt-reports.ts'
import type { Lease } from './backend.ts'
import { hasCode, type JobError, jobError } from './errors.ts'
import { turnMs } from './limits.ts'
import { resultLeaf, taskDigest } from './result-proof.ts'
import { decodeValue, encodeValue, reasonOf, type ValueKind } from './values.ts'

/** What a handler gets. */
export interface RunningJob<Input = unknown, Saved = unknown> {
  readonly id: string
  readonly queue: string
  readonly input: Input
  /** Aborts when the job is cancelled, its time is over, its lease is lost or the worker closes. */
  readonly signal: AbortSignal
  /** The agent that has given this worker the job. Its identity is proved. */
  readonly from: AgentId
  /** The agent that has submitted the job, on the word of `from`. */
  readonly submitter: AgentId
  /** Counts from 1. */
  readonly attempt: number
  /** Larger than that of each earlier attempt, so that other systems can refuse stale writes. */
  readonly fence: number
  /** What an earlier attempt has saved last. */
  readonly checkpoint: Saved | undefined
  /** The span of this attempt, as the header `traceparent` has it. */
  readonly trace: string | undefined
  /** Stores a checkpoint. The next attempt gets it, and its parts follow those yielded before this call. */
  save(checkpoint: Saved): Promise<void>
}

/** Returns the result. A generator yields parts first. Throw a `Refusal` to fail without another attempt. */
export type JobHandler<Input = unknown, Saved = unknown> = (
  job: RunningJob<Input, Saved>,
) => unknown

export interface AttemptParts {
  readonly queue: string
  readonly handler: JobHandler
  readonly graceMs: number
  readonly clock: Clock
  readonly logger: Logger
  readonly tracer: Tracer
  /** What the handler gets for its input and checkpoint. */
  readonly decode?: typeof decodeValue | undefined
  sign(leaf: Uint8Array): Promise<Uint8Array>
  /** Called once, when the attempt gives up its slot. */
  vacated(): void
  /** Called once, when nothing is left to report. */
  ended(attempt: Attempt, outcome: AttemptOutcome, durationMs: number): void
}

export type AttemptOutcome = 'done' | 'failed' | 'cancelled' | 'lost'

type Parts = AsyncGenerator<unknown, unknown> | Generator<unknown, unknown>

export class Attempt {
  readonly #parts: AttemptParts
  readonly #lease: Lease
  readonly #reports: AttemptReports
  readonly #span: TraceSpan
  readonly #startMs: number
  #stop: AbortController | undefined
  #aborted: { readonly reason: unknown } | undefined
  /** That of the time limit, and after an abort that of the grace. */
  #timer: Timer | undefined
  #isRunning = true
  #isReporting = false
  #hasSlot = true
  #isOver = false

  constructor(lease: Lease, parts: AttemptParts) {
    const { clock, queue, tracer } = parts
    this.#parts = parts
    this.#lease = lease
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

  /** Never rejects. */
  async run(): Promise<void> {
    if (this.#aborted !== undefined) return this.#vacate()
    const { timeLimitMs } = this.#lease
    if (timeLimitMs !== undefined)
      this.#timer = this.#parts.clock.setTimer(timeLimitMs, () =>
        this.interrupt('failed', jobError('JOB_TIME_LIMIT', timeLimitText(timeLimitMs))),
      )
    const ending = await this.#work().catch((error: unknown): Ending => {
      const isFinal = error instanceof Refusal
      // Only a program at the door has a decoder, and the stack of its exception is not here.
      if (!isFinal && this.#aborted === undefined && this.#parts.decode === undefined) {
        const { logger, queue } = this.#parts
        const { id: job, attempt } = this.#lease
        logger.log('warn', 'job-handler-failed', { queue, job, attempt, ...exceptionFields(error) })
      }
      return {
        outcome: isFinal ? 'refused' : 'failed',
        error: isFinal ? reasonOf(error.message) : reasonOf(error),
      }
    })
    this.#isRunning = false
    this.#timer?.cancel()
    if (this.#aborted === undefined) await this.#report(ending)
    this.#vacate()
  }

  /** Ends the attempt from this side, unless the handler has ended. */
  interrupt(outcome: 'failed' | 'stopped', reason: JobError): void {
    if (!this.#isRunning || this.#aborted !== undefined) return
    void this.#report({ outcome, error: reason.message })
    this.#abort(reason)
  }

  /** The job is no longer this attempt's. */
  lose(reason: unknown): void {
    this.#reports.stop(reason)
    if (this.#isRunning) this.#abort(reason)
    if (!this.#isReporting)
      this.#end(hasCode(reason, 'JOB_CANCELLED') ? 'cancelled' : 'lost', reason)
  }

  async #work(): Promise<Ending> {
    const { id, fence, input } = this.#lease
    const { queue, handler, sign } = this.#parts
    const returned = await handler(this.#describe())
    const result = encodeOrRefuse(
      'result',
      isParts(returned) ? await this.#stream(returned) : returned,
    )
    if (this.#aborted !== undefined) return { outcome: 'stopped' }
    this.#timer?.cancel()
    const proof = await sign(resultLeaf(id, fence, taskDigest(queue, input), result))
    return { outcome: 'done', result, proof }
  }

  #describe(): RunningJob {
    const { id, from, submitter, attempt, fence, input, checkpoint } = this.#lease
    const { decode = decodeValue } = this.#parts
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
      save: (value) => {
        const saving = (async () => await this.#reports.save(encodeValue('checkpoint', value)))()
        // A handler may leave the promise alone. The loss of its lease must not end the process then.
        saving.catch((error: unknown) => {
          if (hasCode(error, 'JOB_INPUT'))
            this.#parts.logger.log('warn', 'job-checkpoint-refused', {
              job: id,
              reason: error.message,
            })
        })
        return saving
      },
    }
  }

  async #stream(parts: Parts): Promise<unknown> {
    const { clock } = this.#parts
    let turnEndMs = clock.monotonicMs() + turnMs
    try {
      while (this.#aborted === undefined) {
        const next = await parts.next()
        if (next.done === true || this.#aborted !== undefined) return next.value
        this.#reports.add(encodeOrRefuse('part', next.value))
        if (this.#reports.isFull) await this.#reports.room()
        // A handler that only computes would keep its parts from leaving, and a cancellation from arriving.
        if (clock.monotonicMs() < turnEndMs) continue
        await sleep(clock, 0)
        turnEndMs = clock.monotonicMs() + turnMs
      }
      return undefined
    } finally {
      await parts.return(undefined)
    }
  }

  async #report(ending: Ending): Promise<void> {
    this.#isReporting = true
    try {
      await this.#reports.end(ending)
      this.#end(ending.outcome === 'done' ? 'done' : 'failed', ending.error)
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
    this.#stop?.abort(reason)
  }

  #vacate(): void {
    if (!this.#hasSlot) return
    this.#timer?.cancel()
    this.#hasSlot = false
    this.#parts.vacated()
  }

  #end(outcome: AttemptOutcome, why: unknown): void {
    if (this.#isOver) return
    this.#isOver = true
    const { logger, queue, clock, ended } = this.#parts
    const { id: job, attempt } = this.#lease
    if (outcome === 'failed' || outcome === 'lost')
      logger.log('warn', `job-attempt-${outcome}`, { queue, job, attempt, reason: reasonOf(why) })
    // The reason may quote the input, which no span contains.
    this.#span.end(outcome === 'done' ? undefined : outcome)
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

function isParts(value: unknown): value is Parts {
  const tag = (value as Partial<Record<symbol, unknown>> | null | undefined)?.[Symbol.toStringTag]
  return tag === 'AsyncGenerator' || tag === 'Generator'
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
