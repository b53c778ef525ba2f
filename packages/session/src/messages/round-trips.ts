// The round trips of a session, by which its windows are sized.

import type { Clock } from '@myelin/base'

/** What a session at rest keeps of its round trips. */
export interface RttNumbers {
  /** The shortest round trip and the last one, as `rttCodeOf` returns them. */
  readonly rttCode: number
  readonly lastRttCode: number
  readonly rttSinceMs: number
}

/** The shortest recent round trip. Longer ones measure queues and not the path. */
export class RoundTrips {
  readonly #clock: Clock
  readonly #spanMs: number
  /** The shortest of the last complete span, and of the current one. */
  #last = Number.POSITIVE_INFINITY
  #current = Number.POSITIVE_INFINITY
  #sinceMs = 0
  #newestMs: number | undefined
  #shortestSinceMs: number

  /** Forgets a sample after one to two times `spanMs`. */
  constructor(clock: Clock, spanMs: number) {
    this.#clock = clock
    this.#spanMs = spanMs
    this.#shortestSinceMs = this.nowMs
  }

  /** In milliseconds; undefined if there is no sample. */
  get shortestMs(): number | undefined {
    const shortest = Math.min(this.#last, this.#current)
    return Number.isFinite(shortest) ? shortest : undefined
  }

  get nowMs(): number {
    return this.#clock.monotonicMs()
  }

  add(ms: number): void {
    if (ms < (this.shortestMs ?? Number.POSITIVE_INFINITY)) this.#shortestSinceMs = this.nowMs
    this.#newestMs = ms
    this.#turn()
    this.#current = Math.min(this.#current, ms)
  }

  /** Returns what a session at rest keeps of it. */
  rest(): RttNumbers {
    return {
      rttCode: rttCodeOf(this.shortestMs),
      lastRttCode: rttCodeOf(this.#newestMs),
      rttSinceMs: this.#shortestSinceMs,
    }
  }

  /**
   * Continues after a rest. Like in an active session, the shortest round trip is forgotten after a
   * while, but never the last one.
   */
  goOn({ rttCode, lastRttCode, rttSinceMs }: RttNumbers): void {
    const [shortestMs, newestMs] = [rttOf(rttCode), rttOf(lastRttCode)]
    if (shortestMs === undefined || newestMs === undefined) return
    const isRecent = this.nowMs - rttSinceMs < this.#spanMs
    this.add(isRecent ? shortestMs : newestMs)
    this.#newestMs = newestMs
    if (isRecent) this.#shortestSinceMs = rttSinceMs
  }

  #turn(): void {
    const { nowMs } = this
    if (nowMs - this.#sinceMs < this.#spanMs) return
    // If a span has no sample, the older one stays.
    if (Number.isFinite(this.#current)) this.#last = this.#current
    this.#current = Number.POSITIVE_INFINITY
    this.#sinceMs = nowMs
  }
}

/**
 * Encodes a round trip as a whole number: 0 if it was not measured, otherwise its microseconds plus
 * one.
 */
function rttCodeOf(rttMs: number | undefined): number {
  return rttMs === undefined ? 0 : Math.round(rttMs * 1_000) + 1
}

export function rttOf(code: number): number | undefined {
  return code === 0 ? undefined : (code - 1) / 1_000
}
