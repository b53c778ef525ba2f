// A clock that stands still until the test moves it. Timers fire in the order of their time, and
// timers of the same time in the order in which they were set.

import type { Clock, Timer } from '@myelin/base'

interface Entry {
  readonly atMs: number
  readonly order: number
  readonly callback: () => void
}

/** A clock that a test controls. */
export class VirtualClock implements Clock {
  #nowMs: number
  #skewMs = 0
  #made = 0
  readonly #timers = new Set<Entry>()

  /** Creates a clock whose wall time starts at `startMs` since 1970. */
  constructor(startMs = 1_700_000_000_000) {
    this.#nowMs = startMs
  }

  /** The simulated time since 1970, in whole ms, like that of the system. */
  wallMs(): number {
    return Math.floor(this.#nowMs + this.#skewMs)
  }

  /** The simulated time since the clock was created, in ms. */
  monotonicMs(): number {
    return this.#nowMs
  }

  /** Sets a timer, which fires only while `advance` runs. */
  setTimer(delayMs: number, callback: () => void): Timer {
    const entry = { atMs: this.#nowMs + Math.max(0, delayMs), order: this.#made, callback }
    this.#made += 1
    this.#timers.add(entry)
    return { cancel: () => void this.#timers.delete(entry) }
  }

  /** Calls `callback` in this turn of the event loop, after the current synchronous code. */
  defer(callback: () => void): void {
    queueMicrotask(callback)
  }

  /** The number of timers that have not fired yet. */
  get timersPending(): number {
    return this.#timers.size
  }

  /** Changes the wall clock alone, like an operator or NTP. */
  skew(byMs: number): void {
    this.#skewMs += byMs
  }

  /**
   * Lets `ms` pass. After each timer, everything that it caused runs to its end before the next one
   * fires.
   */
  async advance(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms
    await settle()
    for (let next = this.#earliest(untilMs); next !== undefined; next = this.#earliest(untilMs)) {
      this.#timers.delete(next)
      this.#nowMs = next.atMs
      next.callback()
      await settle()
    }
    this.#nowMs = untilMs
  }

  #earliest(untilMs: number): Entry | undefined {
    let found: Entry | undefined
    for (const entry of this.#timers) {
      if (entry.atMs > untilMs) continue
      if (
        found === undefined ||
        entry.atMs < found.atMs ||
        (entry.atMs === found.atMs && entry.order < found.order)
      ) {
        found = entry
      }
    }
    return found
  }
}

/** Waits for one turn of the real event loop, so that all microtasks that are due have run. */
function settle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
