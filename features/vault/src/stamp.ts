// Hybrid clocks (Kulkarni et al., 2014): time stamps that follow the wall clock, and are still
// greater than everything that their writer has seen. A stamp is the time in ms, times 1024, plus a
// counter, so it is a safe integer until the year 2248.

import type { Clock } from '@myelin/base'
import { aheadMsMax } from './limits.ts'

const stampsPerMs = 1024

export function stampAt(wallMs: number): number {
  return Math.floor(wallMs) * stampsPerMs
}

export function wallMsOf(stamp: number): number {
  return Math.floor(stamp / stampsPerMs)
}

export class HybridClock {
  readonly #clock: Pick<Clock, 'wallMs'>
  #last = 0

  constructor(clock: Pick<Clock, 'wallMs'>) {
    this.#clock = clock
  }

  wallMs(): number {
    return this.#clock.wallMs()
  }

  /** Returns a stamp that is greater than all others so far. */
  next(): number {
    this.#last = Math.max(stampAt(this.#clock.wallMs()), this.#last + 1)
    return this.#last
  }

  /** Whether this clock has followed stamps from the future. */
  get isAstray(): boolean {
    return this.isAhead(this.#last)
  }

  /** Whether this clock has neither given nor observed a greater stamp. */
  isLatest(stamp: number): boolean {
    return stamp >= this.#last
  }

  /** Continues from a stamp, after those from the future were withdrawn. */
  reset(last: number): void {
    this.#last = last
  }

  /** Later stamps of this clock are greater than this one. */
  observe(stamp: number): void {
    this.#last = Math.max(this.#last, stamp)
  }

  /**
   * Whether a stamp is too far in the future. Whoever accepted such stamps would have to date its
   * own changes ahead as well, and could be driven ahead without limit.
   */
  isAhead(stamp: number): boolean {
    return isAheadOf(stamp, this.#clock.wallMs())
  }
}

/** Whether someone whose clock shows this time refuses a stamp, because it is too far in the future. */
export function isAheadOf(stamp: number, wallMs: number): boolean {
  return wallMsOf(stamp) > wallMs + aheadMsMax
}
