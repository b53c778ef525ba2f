// The periodic timer of gossip. It keeps its rhythm while it sleeps, so members that are woken by
// the same event do not fall into step.

import type { Clock, Timer } from '@myelin/base'

export class Heartbeat {
  readonly #clock: Clock
  readonly #periodMs: number
  readonly #run: () => void
  #timer: Timer | undefined
  /** While it sleeps, the time of the last beat that has run or was counted as missed. */
  #sleptMs: number | undefined

  constructor(clock: Clock, periodMs: number, run: () => void) {
    this.#clock = clock
    this.#periodMs = periodMs
    this.#run = run
  }

  /** Sets the next beat. Call this or `sleep` at the end of each. */
  next(waitMs = this.#periodMs): void {
    this.#sleptMs = undefined
    this.#timer = this.#clock.setTimer(waitMs, this.#run)
  }

  sleep(): void {
    this.#sleptMs = this.#clock.monotonicMs()
  }

  /** Returns the beats that were missed since the last call; 0 unless it sleeps. */
  takeMissed(): number {
    if (this.#sleptMs === undefined) return 0
    const missed = Math.floor((this.#clock.monotonicMs() - this.#sleptMs) / this.#periodMs)
    this.#sleptMs += missed * this.#periodMs
    return missed
  }

  /** Has no effect unless it sleeps. */
  wake(): void {
    if (this.#sleptMs === undefined) return
    const passedMs = (this.#clock.monotonicMs() - this.#sleptMs) % this.#periodMs
    this.next(this.#periodMs - passedMs)
  }

  close(): void {
    this.#timer?.cancel()
    this.#sleptMs = undefined
  }
}
