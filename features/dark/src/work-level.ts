// How much work a domain asks of its callers: none, until more of them call than it wants to answer.

import { type Clock, TokenBucket } from '@myelin/base'
import { workLevels } from './limits.ts'

/** Calls that are answered without work. */
const calmRate = { perSecond: 4, burst: 64 } as const
/** After so long without a flood, callers work less again. */
const calmMs = 60_000
/** Callers may not know the new level yet. */
const graceMs = 20_000

export class WorkLevel {
  readonly #clock: Clock
  #bucket: TokenBucket
  #bits = 0
  #before = 0
  #changedMs = Number.NEGATIVE_INFINITY
  #floodedMs = Number.NEGATIVE_INFINITY

  constructor(clock: Clock) {
    this.#clock = clock
    this.#bucket = new TokenBucket(calmRate, clock.monotonicMs())
  }

  /** What the descriptor asks for. */
  get bits(): number {
    return this.#bits
  }

  /** What is enough for now. */
  get bitsMin(): number {
    const isNew = this.#clock.monotonicMs() - this.#changedMs < graceMs
    return isNew ? Math.min(this.#bits, this.#before) : this.#bits
  }

  /** Call this for each call. Returns true if the level has risen. */
  called(): boolean {
    const nowMs = this.#clock.monotonicMs()
    if (this.#bucket.take(1, nowMs)) return false
    this.#floodedMs = nowMs
    // The last change needs time to show its effect.
    if (nowMs - this.#changedMs < graceMs) return false
    return this.#change(1)
  }

  /** Call this from time to time. Returns true if the level has fallen. */
  rest(): boolean {
    const isCalm = this.#clock.monotonicMs() - Math.max(this.#floodedMs, this.#changedMs) >= calmMs
    return isCalm && this.#change(-1)
  }

  #change(levels: 1 | -1): boolean {
    const bits = workLevels[workLevels.indexOf(this.#bits) + levels]
    if (bits === undefined) return false
    const nowMs = this.#clock.monotonicMs()
    this.#before = this.#bits
    this.#bits = bits
    this.#changedMs = nowMs
    this.#bucket = new TokenBucket(calmRate, nowMs)
    return true
  }
}
