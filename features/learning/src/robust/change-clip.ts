// Limits how far one update may move the global weights. The limit follows the updates: it moves towards
// the norm below which half of them lie (Andrew et al. 2021, "Differentially Private Learning with
// Adaptive Clipping", section 2).

import { demand } from '../errors.ts'

/** How fast the limit follows, and the share of updates that should lie below it. */
const rate = 0.2
const quantile = 0.5

/** Options of `ChangeClip`. */
export interface ChangeClipOptions {
  /** The first limit, as the norm of a change. */
  readonly norm: number
  /** Whether the limit stays the same. */
  readonly isFixed?: boolean
}

/** Cuts changes off at a norm. */
export class ChangeClip {
  readonly #isFixed: boolean
  #norm: number
  #below = 0
  #seen = 0

  constructor({ norm, isFixed = false }: ChangeClipOptions) {
    demand(norm > 0, 'LEARNING_OPTION_INVALID', `the norm is ${norm}; use a number above 0`)
    this.#norm = norm
    this.#isFixed = isFixed
  }

  /** The limit of this round. */
  get norm(): number {
    return this.#norm
  }

  /** Scales a change in place so that its norm is at most the limit. */
  apply(change: Float32Array): Float32Array {
    let squares = 0
    for (let at = 0; at < change.length; at += 1) squares += change[at]! ** 2
    const norm = Math.sqrt(squares)
    this.#seen += 1
    if (norm <= this.#norm) this.#below += 1
    const scale = Math.min(1, this.#norm / norm)
    if (scale < 1) for (let at = 0; at < change.length; at += 1) change[at]! *= scale
    return change
  }

  /** Ends a round, and moves the limit towards the norm of its middle update. */
  endRound(): void {
    if (!this.#isFixed && this.#seen > 0)
      this.#norm *= Math.exp(-rate * (this.#below / this.#seen - quantile))
    this.#below = 0
    this.#seen = 0
  }
}
