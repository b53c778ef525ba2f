// Repeats calls while their backend is away, and keeps the process alive while something waits.

import { backoffBoundMs, type Clock, sleep, type Timer } from '@myelin/base'
import { hasCode, type JobError, jobError } from './errors.ts'
import { callMsDefault } from './limits.ts'
import type { WaitOptions } from './options.ts'

const pauses = { firstMs: 20, maxMs: 1000 }

export class Retrier {
  readonly clock: Clock
  #holders = 0
  #timer: Timer | undefined

  constructor(clock: Clock) {
    this.clock = clock
  }

  /** The process stays alive until this is disposed. */
  hold(): Disposable {
    this.#holders += 1
    this.#timer ??= this.clock.setTimer(Infinity, () => {}, { keepsAlive: true })
    let isHeld = true
    return {
      [Symbol.dispose]: () => {
        if (isHeld) this.#holders -= 1
        isHeld = false
        if (this.#holders > 0) return
        this.#timer?.cancel()
        this.#timer = undefined
      },
    }
  }

  /** A call that the backend answers at once. `doubt` says what a missing answer leaves open. */
  async call<Value>(call: () => Promise<Value>, options: WaitOptions, doubt = ''): Promise<Value> {
    const { signal, timeoutMs = callMsDefault } = options
    return await this.#repeat(call, { signal, timeoutMs }, (last) => {
      const why = last?.message ?? `the keeper of the queue has not answered in ${timeoutMs} ms`
      return jobError('JOB_UNREACHABLE', why + doubt, last)
    })
  }

  /** A call that waits for news. Its signal aborts when the wait is given up. */
  async wait<Value>(
    call: (signal: AbortSignal | undefined) => Promise<Value>,
    options: WaitOptions,
  ): Promise<Value> {
    const { signal, timeoutMs } = options
    const stop = timeoutMs === undefined ? undefined : new AbortController()
    try {
      const late = (last?: JobError) => jobError('JOB_TIMEOUT', 'the time is over', last)
      return await this.#repeat(() => call(stop?.signal ?? signal), options, late)
    } finally {
      stop?.abort()
    }
  }

  #repeat<Value>(
    call: () => Promise<Value>,
    { signal, timeoutMs }: WaitOptions,
    late: (last: JobError | undefined) => JobError,
  ): Promise<Value> {
    signal?.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<Value>()
    const holding = this.hold()
    let last: JobError | undefined
    let isOver = false
    const end = <Given>(settle: (given: Given) => void, given: Given) => {
      isOver = true
      timer?.cancel()
      holding[Symbol.dispose]()
      signal?.removeEventListener('abort', aborted)
      settle(given)
    }
    const aborted = () => end(reject, signal?.reason)
    const timer =
      timeoutMs === undefined
        ? undefined
        : this.clock.setTimer(timeoutMs, () => end(reject, late(last)))
    signal?.addEventListener('abort', aborted)
    const run = async () => {
      for (let round = 1; !isOver; round += 1)
        try {
          return end(resolve, await call())
        } catch (error) {
          if (!hasCode(error, 'JOB_UNREACHABLE')) return end(reject, error)
          last = error
          if (!isOver) await pause(this.clock, round)
        }
    }
    void run()
    return promise
  }
}

/** Waits before a call is repeated. Resolves early if the signal aborts. */
export async function pause(clock: Clock, round: number, signal?: AbortSignal): Promise<void> {
  await sleep(clock, backoffBoundMs(round, pauses), signal).catch(() => {})
}
