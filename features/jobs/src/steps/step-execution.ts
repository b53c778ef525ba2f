// One call of the function of a step in this process, with its time limit.

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Clock, Timer } from '@myelin/base'
import { Refusal } from '@myelin/fabric'
import { jobError } from '../errors.ts'
import type { StepContext } from '../handler.ts'
import { reasonOf, redactedReasonOf } from '../handler-errors.ts'
import { graceMsDefault } from '../limits.ts'
import type { StepOptions } from '../options.ts'
import { isParts, streamParts } from '../part-stream.ts'
import type { StepEnding } from './step-calls.ts'

export interface ExecutionParts {
  readonly clock: Clock
  readonly attempt: number
  readonly options: StepOptions | undefined
  work(context?: StepContext): unknown
  /** Resolves with false if the step has failed at this part. */
  add(part: unknown): Promise<boolean>
}

/** Has the step whose function is calling. */
export const currentStep: AsyncLocalStorage<StepExecution | undefined> = new AsyncLocalStorage()

export class StepExecution {
  /** Never rejects. It does not wait for a function that has used up its time. */
  readonly ended: Promise<StepEnding>
  /** Whether the function has called `retryAfter`, so that its end does not count. */
  isPostponed = false
  isOver = false
  /** Whether the function may go on although its step has ended. */
  isAbandoned = false
  readonly #parts: ExecutionParts
  readonly #ending = Promise.withResolvers<StepEnding>()
  readonly #stop: AbortController | undefined
  #timer: Timer | undefined

  constructor(parts: ExecutionParts) {
    this.#parts = parts
    this.ended = this.#ending.promise
    this.#stop = parts.options && new AbortController()
  }

  get isCleanUp(): boolean {
    return this.#parts.options?.isCleanUp === true
  }

  start(): void {
    const { clock, options: { timeLimitMs } = {} } = this.#parts
    if (timeLimitMs !== undefined)
      this.#timer = clock.setTimer(timeLimitMs, () => {
        const text = `it has run for longer than its time limit of ${timeLimitMs} ms`
        this.abandon(jobError('JOB_TIME_LIMIT', text))
      })
    currentStep
      .run(this, () => this.#work())
      .then(
        (result) => this.#end({ result }),
        (error: unknown) => this.#end(failureOf(error)),
      )
  }

  /** The function has a moment to unwind. */
  postpone(reason: Error): void {
    if (this.isPostponed) return
    this.isPostponed = true
    this.#timer?.cancel()
    this.#timer = this.#parts.clock.setTimer(graceMsDefault, () => this.abandon(reason))
  }

  abort(reason: unknown): void {
    this.#stop?.abort(reason)
  }

  /** The step ends with this error, whatever its function does. */
  abandon(reason: unknown): void {
    this.isAbandoned = true
    this.#end(failureOf(reason))
    this.abort(reason)
  }

  async #work(): Promise<unknown> {
    const { clock, work, attempt, add } = this.#parts
    const signal = this.#stop?.signal
    // A function with optional parameters, passed by its name, expects no argument.
    const given = await (signal === undefined ? work() : work({ signal, attempt }))
    if (!isParts(given)) return given
    let hasFailed = false
    return await streamParts(given, {
      clock,
      isStopped: () => hasFailed || this.isOver || this.isPostponed,
      add: async (part) => {
        hasFailed = !(await add(part))
      },
    })
  }

  #end(ending: StepEnding): void {
    this.isOver = true
    this.#timer?.cancel()
    this.#ending.resolve(ending)
  }
}

function failureOf(thrown: unknown): StepEnding {
  const isRefusal = thrown instanceof Refusal
  return {
    error: isRefusal ? reasonOf(thrown.message) : redactedReasonOf(thrown),
    thrown,
    isRefusal,
  }
}
