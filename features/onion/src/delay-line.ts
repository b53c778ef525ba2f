// Holds back cells for random times, in order, so that their arrival and departure are hard to match.

import type { Random } from '@myelin/base'
import { exponential } from './exponential.ts'

export class DelayLine {
  readonly #meanMs: number
  readonly #random: Random
  #lastMs = 0

  constructor(meanMs: number, random: Random) {
    this.#meanMs = meanMs
    this.#random = random
  }

  /** Returns how long the next cell waits. The times are exponential, so none tells of the others. */
  next(nowMs: number): number {
    if (this.#meanMs === 0) return 0
    this.#lastMs = Math.max(this.#lastMs, nowMs + exponential(this.#meanMs, this.#random))
    return this.#lastMs - nowMs
  }
}
