// A circuit breaker for one peer (Nygard, "Release It!", 2nd ed., ch. 5). After several failed
// attempts in a row, further attempts fail at once for a while, instead of each waiting for another
// timeout. Then one attempt is allowed: success closes the circuit, failure opens it again. Pure:
// the time is passed to each call.

import { circuitFailuresMax, circuitOpenMs } from './limits.ts'

/** `closed`: attempts are allowed. `open`: none is. `half-open`: one attempt decides. */
export type CircuitState = 'closed' | 'open' | 'half-open'

/** When a circuit breaker opens, and for how long. */
export interface CircuitOptions {
  /** Number of failures in a row that open the circuit. */
  readonly failuresMax?: number
  /** How long the circuit stays open, in ms. */
  readonly openMs?: number
}

/** Stops attempts at a peer for a while after repeated failures. */
export class CircuitBreaker {
  readonly #failuresMax: number
  readonly #openMs: number
  #failures = 0
  #openUntilMs = 0
  #isProbing = false

  constructor({ failuresMax = circuitFailuresMax, openMs = circuitOpenMs }: CircuitOptions = {}) {
    this.#failuresMax = failuresMax
    this.#openMs = openMs
  }

  /** Returns `closed` if attempts are allowed, `half-open` if a single one is, and else `open`. */
  state(nowMs: number): CircuitState {
    if (this.#failures < this.#failuresMax) return 'closed'
    return nowMs < this.#openUntilMs ? 'open' : 'half-open'
  }

  /** Milliseconds until an attempt is allowed; 0 if it is allowed at once. */
  waitMs(nowMs: number): number {
    if (this.state(nowMs) === 'closed') return 0
    return Math.max(this.#isProbing ? 1 : 0, this.#openUntilMs - nowMs)
  }

  /**
   * Call this when an attempt begins. In the state `half-open` it is the only one until it ends.
   */
  begin(nowMs: number): void {
    this.#isProbing = this.state(nowMs) !== 'closed'
  }

  /** Records a successful attempt, after which attempts are allowed again. */
  succeed(): void {
    this.#failures = 0
    this.#isProbing = false
  }

  /** Returns true if this failure opened the circuit or kept it open. */
  fail(nowMs: number): boolean {
    this.#isProbing = false
    this.#failures += 1
    if (this.#failures < this.#failuresMax) return false
    this.#openUntilMs = nowMs + this.#openMs
    return true
  }

  /** Call this if an attempt was cancelled, which says nothing about the peer. */
  abandon(): void {
    this.#isProbing = false
  }
}
