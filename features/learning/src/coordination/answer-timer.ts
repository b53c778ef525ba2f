// The time that a worker has for one question. Only its progress renews it, or the answer of
// another worker. One absence is not charged, but a worker that comes and goes gains nothing.

import type { Clock, Timer } from '@myelin/base'

export interface AnswerTimes {
  readonly clock: Clock
  readonly waitMs: number
  /** How long the worker may be away. */
  readonly awayMs: number
  /** The most for everything. */
  readonly limitMs: number
  readonly isHere: () => boolean
  readonly end: (reason: string) => void
}

export class AnswerTimer {
  readonly #times: AnswerTimes
  readonly #startedMs: number
  #dueMs: number
  #spareMs = 0
  #timer: Timer | undefined

  constructor(times: AnswerTimes) {
    this.#times = times
    this.#startedMs = times.clock.monotonicMs()
    this.#dueMs = this.#startedMs + times.waitMs
    if (times.isHere()) this.#arm()
    else this.lost()
  }

  advanced(): void {
    this.#dueMs = this.#times.clock.monotonicMs() + this.#times.waitMs
    this.#arm()
  }

  lost(): void {
    this.#spareMs = this.#times.awayMs
    this.#arm(this.#spareMs)
  }

  cancel(): void {
    this.#timer?.cancel()
  }

  #arm(lookMs = Number.POSITIVE_INFINITY): void {
    const { clock, limitMs, isHere, end } = this.#times
    const endMs = Math.min(this.#dueMs + this.#spareMs, this.#startedMs + limitMs)
    const leftMs = endMs - clock.monotonicMs()
    this.cancel()
    this.#timer = clock.setTimer(Math.min(lookMs, leftMs), () => {
      if (!isHere()) end('has left')
      else if (lookMs < leftMs) this.#arm()
      else end(`has not answered within ${Math.round((endMs - this.#startedMs) / 1000)} s`)
    })
  }
}
