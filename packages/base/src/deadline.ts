// Waits for a promise until a deadline passes or a signal aborts, and leaves no timer or listener
// behind.

import { BaseError } from './errors.ts'
import type { Clock, Timer } from './ports.ts'
import { setProgressTimer } from './progress.ts'

/** Options of `withDeadline`. */
export interface DeadlineOptions {
  readonly clock: Clock
  /** How long to wait, in ms; undefined means without end. */
  readonly timeoutMs?: number | undefined
  /**
   * Returns the bytes that have moved so far. With it, `timeoutMs` counts only the time without
   * progress, and each 1,000 bytes earn one second back.
   */
  readonly progress?: (() => number) | undefined
  /** Ends the wait when it aborts. */
  readonly signal?: AbortSignal | undefined
  /** What is awaited, for the message of the error, such as `the handshake`. */
  readonly what: string
}

/**
 * Settles as `work` does, unless the deadline or the signal comes first. Rejects with
 * `BASE_DEADLINE` after `timeoutMs`, and with the signal's reason when it aborts. `work` itself
 * keeps running; pass it the same signal if it can be stopped.
 */
export function withDeadline<Value>(
  work: Promise<Value>,
  options: DeadlineOptions,
): Promise<Value> {
  const { clock, timeoutMs, progress, signal, what } = options
  if (signal?.aborted) {
    work.catch(() => {})
    return Promise.reject(signal.reason)
  }
  return new Promise<Value>((resolve, reject) => {
    let timer: Timer | undefined
    const onAbort = () => settle(() => reject(signal?.reason))
    const settle = (finish: () => void) => {
      timer?.cancel()
      signal?.removeEventListener('abort', onAbort)
      finish()
    }
    if (timeoutMs !== undefined) {
      const expire = (): void => {
        const message = progress
          ? `${what} made no progress for ${timeoutMs} ms; check the peer and the network`
          : `${what} took longer than ${timeoutMs} ms; raise the timeout or check the peer`
        settle(() => reject(new BaseError('BASE_DEADLINE', message, { kind: 'recoverable' })))
      }
      timer = progress
        ? setProgressTimer({ clock, stallMs: timeoutMs, progress }, expire)
        : clock.setTimer(timeoutMs, expire)
    }
    signal?.addEventListener('abort', onAbort, { once: true })
    work.then(
      (value) => settle(() => resolve(value)),
      (error: unknown) => settle(() => reject(error)),
    )
  })
}

/** Resolves after `delayMs` on the clock. Rejects with the signal's reason if it aborts before. */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) {
      reject(signal.reason)
      return
    }
    const onAbort = () => {
      timer.cancel()
      reject(signal?.reason)
    }
    const wake = () => {
      signal?.removeEventListener('abort', onAbort)
      resolve()
    }
    const timer = clock.setTimer(delayMs, wake, { keepsAlive: true })
    signal?.addEventListener('abort', onAbort, { once: true })
  })
}

/**
 * A generator queues `return` and `throw` behind a `next` that waits, perhaps for ever. Here they first
 * abort the signal that `start` gets, on which its generator has to end. `signal` aborts that too.
 */
export function stoppable<Item>(
  start: (signal: AbortSignal) => AsyncGenerator<Item>,
  signal?: AbortSignal,
): AsyncGenerator<Item> {
  const stop = new AbortController()
  const items = start(AbortSignal.any([stop.signal, ...(signal === undefined ? [] : [signal])]))
  for (const name of ['return', 'throw'] as const) {
    const end = items[name].bind(items)
    items[name] = (given: unknown) => {
      stop.abort()
      return end(given)
    }
  }
  return items
}
