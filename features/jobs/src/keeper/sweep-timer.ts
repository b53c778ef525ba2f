// The one timer with which a keeper ends delays and sleeps, and deletes jobs whose time is over.

import type { Clock, Timer } from '@myelin/base'

/** A timer that is set further ahead would not notice a step of the clock. */
const sweepMsMax = 10_000

export class SweepTimer {
  readonly #clock: Clock
  readonly #sweep: () => void
  #next: { readonly dueMs: number; readonly timer: Timer } | undefined

  constructor(clock: Clock, sweep: () => void) {
    this.#clock = clock
    this.#sweep = sweep
  }

  /** Sweeps at this time of day, or earlier. */
  at(dueMs: number | undefined): void {
    if (dueMs === undefined || (this.#next?.dueMs ?? Infinity) <= dueMs) return
    const delayMs = Math.min(Math.max(0, dueMs - this.#clock.wallMs()), sweepMsMax)
    this.cancel()
    const timer = this.#clock.setTimer(delayMs, () => {
      this.#next = undefined
      this.#sweep()
    })
    this.#next = { dueMs, timer }
  }

  cancel(): void {
    this.#next?.timer.cancel()
  }
}
