// Repeats calls while their backend is away, and keeps the process alive while something waits.

import { backoffBoundMs, type Clock, sleep, type Timer } from '@myelin/base'
import { setProgressTimer } from '@myelin/base/progress'
import type { QueueBackend } from './backend.ts'
import { hasCode, type JobError, jobError } from './errors.ts'
import { callMsDefault, meteredTriesMax } from './limits.ts'
import type { WaitOptions } from './options.ts'

const pauses = { firstMs: 20, maxMs: 1000 }

type Metered = Pick<QueueBackend, 'meter'>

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

  /**
   * A call that the backend answers at once. `doubt` says what a missing answer leaves open. The default
   * limit counts only the time without progress.
   */
  async call<Value>(
    backend: Metered,
    call: () => Promise<Value>,
    options: WaitOptions & { readonly doubt?: string },
  ): Promise<Value> {
    const { signal, timeoutMs = callMsDefault, doubt = '' } = options
    const progress =
      options.timeoutMs === undefined && backend.meter ? new CallProgress(backend) : undefined
    return await this.#repeat(call, { signal, timeoutMs, progress }, (last) => {
      const why = last?.message ?? `the keeper of the queue has not answered in ${timeoutMs} ms`
      return jobError('JOB_UNREACHABLE', why + doubt, last, {
        reason: doubt ? 'in_doubt' : undefined,
      })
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
    { signal, timeoutMs, progress }: WaitOptions & { readonly progress?: CallProgress | undefined },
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
    const { clock } = this
    const expire = (): void => end(reject, late(last))
    const timer =
      timeoutMs === undefined
        ? undefined
        : progress
          ? setProgressTimer(
              { clock, stallMs: timeoutMs, progress: () => progress.sample() },
              expire,
            )
          : clock.setTimer(timeoutMs, expire)
    signal?.addEventListener('abort', aborted)
    const run = async () => {
      for (let round = 1; !isOver; round += 1)
        try {
          progress?.begin()
          return end(resolve, await call())
        } catch (error) {
          if (!hasCode(error, 'JOB_UNREACHABLE')) return end(reject, error)
          last = error
          progress?.end()
          if (!isOver) await pause(this.clock, round)
        }
    }
    void run()
    return promise
  }
}

/** The bytes that the tries of one call have moved. A call that keeps failing earns no time for ever. */
class CallProgress {
  readonly #backend: Metered
  #try:
    | { meter?: (() => number) | undefined; lastBytes?: number | undefined; hasMoved?: boolean }
    | undefined
  #tries = 0
  #bytes = 0

  constructor(backend: Metered) {
    this.#backend = backend
  }

  begin(): void {
    if (this.#tries < meteredTriesMax) this.#try = {}
  }

  end(): void {
    if (this.#try?.hasMoved) this.#tries += 1
    this.#try = undefined
  }

  sample(): number {
    const open = this.#try
    if (open === undefined) return this.#bytes
    open.meter ??= this.#backend.meter?.()
    const bytes = open.meter?.()
    const movedBytes = Math.max(0, (bytes ?? 0) - (open.lastBytes ?? Infinity))
    open.lastBytes = bytes
    open.hasMoved ||= movedBytes > 0
    this.#bytes += movedBytes
    return this.#bytes
  }
}

/** Waits before a call is repeated. Resolves early if the signal aborts. */
export async function pause(clock: Clock, round: number, signal?: AbortSignal): Promise<void> {
  await sleep(clock, backoffBoundMs(round, pauses), signal).catch(() => {})
}
