// How long the workers have for a round. The first one takes a fixed time at most, and each later one a
// multiple of the slowest worker of the round before.

import { roundDeadlineMsMax } from '../limits.ts'

/** How long the first task of a worker may take, in ms. */
const firstDeadlineMs = 60_000
/** A task is late when it takes this many times as long as the slowest task of the round before. */
const lateFactor = 4
const deadlineMsMin = 5_000

/** The deadline of the next round. */
export class RoundDeadline {
  #ms = firstDeadlineMs

  /** In whole milliseconds from the start of the round. */
  get ms(): number {
    return Math.ceil(this.#ms)
  }

  /** Sets the next deadline by what the slowest worker needed. */
  learn(slowestMs: number): void {
    this.#ms = Math.min(roundDeadlineMsMax, Math.max(deadlineMsMin, lateFactor * slowestMs))
  }
}
