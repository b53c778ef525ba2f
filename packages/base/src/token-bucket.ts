// A token bucket, which allows `perSecond` tokens on average and `burst` tokens at once. It has no
// clock of its own: each call passes the time.

/** A rate limit. */
export interface Rate {
  /** How many tokens are added in a second. */
  readonly perSecond: number
  /** The most tokens that the bucket holds. */
  readonly burst: number
}

/** Limits a rate. */
export class TokenBucket {
  #rate: Rate
  #tokens: number
  #lastMs: number

  constructor(rate: Rate, nowMs: number) {
    this.#rate = rate
    this.#tokens = rate.burst
    this.#lastMs = nowMs
  }

  /** The most tokens that the bucket holds. */
  get burst(): number {
    return this.#rate.burst
  }

  /** Whether it had so many tokens at the last call. Since then it can only have gained some. */
  had(tokens: number): boolean {
    return this.#tokens >= tokens
  }

  /** Takes tokens and returns true. If there are too few, it takes none and returns false. */
  take(tokens: number, nowMs: number): boolean {
    this.#refill(nowMs)
    if (this.#tokens < tokens) return false
    this.#tokens -= tokens
    return true
  }

  /**
   * Takes tokens even if there are too few. The bucket is then in debt, and has none until that is
   * paid back.
   */
  spend(tokens: number, nowMs: number): void {
    this.#refill(nowMs)
    this.#tokens -= tokens
  }

  /**
   * How many ms it takes until `tokens` are available; Infinity if the bucket never holds so many.
   */
  waitMs(tokens: number, nowMs: number): number {
    this.#refill(nowMs)
    if (tokens > this.#rate.burst) return Number.POSITIVE_INFINITY
    return Math.max(0, ((tokens - this.#tokens) / this.#rate.perSecond) * 1000)
  }

  /** Changes the rate from now on. Tokens that were used stay used. */
  adopt(rate: Rate, nowMs: number): void {
    this.#refill(nowMs)
    const used = this.#rate.burst - this.#tokens
    this.#rate = rate
    this.#tokens = Math.max(0, rate.burst - used)
  }

  #refill(nowMs: number): void {
    const passedMs = nowMs - this.#lastMs
    // No tokens are added while the clock stands still or runs backwards.
    if (passedMs <= 0) return
    this.#tokens = Math.min(
      this.#rate.burst,
      this.#tokens + (passedMs / 1000) * this.#rate.perSecond,
    )
    this.#lastMs = nowMs
  }
}
