// Noise that makes one prediction ε-differentially private, with δ = 0: whatever the model says, the chance of each
// answer differs by a factor of at most e^ε. So this holds for any change of the training data that leaves the classes
// or the range as they are.
//
// All draws are whole numbers, and each chance is rounded towards more noise. Noise in floating point would reveal the
// value in its last bits (Mironov 2012, "On Significance of the Least Significant Bits for Differential Privacy").

import type { Random } from '@myelin/base'

const wordValues = 2 ** 32
const wordsAtOnce = 1_024
/** A range is divided into so many steps. */
const rangeSteps = 1_000

/** The least and the greatest number that is given out. */
export type NoiseRange = readonly [least: number, most: number]

/** Draws the noise for predictions that cost `epsilon` each. */
export class PredictionNoise {
  readonly #random: Random
  readonly #epsilon: number
  readonly #words = new Uint32Array(wordsAtOnce)
  #at = wordsAtOnce

  constructor(random: Random, epsilon: number) {
    this.#random = random
    this.#epsilon = epsilon
  }

  /** Randomised response: one of `count` classes, which is `place` with a chance of e^ε / (e^ε + count - 1). */
  hideClass(place: number, count: number): number {
    return this.#happens(count / (Math.expm1(this.#epsilon) + count)) ? this.#below(count) : place
  }

  /** The geometric mechanism: discrete Laplace noise with the scale (most - least) / ε, cut to the range. */
  hideNumber(value: number, [least, most]: NoiseRange): number {
    const cut = (step: number) => Math.max(0, Math.min(rangeSteps, step))
    const step = cut(Math.round(((value - least) / (most - least)) * rangeSteps))
    const noisy = cut(step + this.#steps())
    const answer = (least * (rangeSteps - noisy) + most * noisy) / rangeSteps
    return Math.max(least, Math.min(most, Number(answer.toPrecision(15))))
  }

  /** Each further step from 0 is less likely by e^(-ε / rangeSteps). More than `rangeSteps` would be cut off anyway. */
  #steps(): number {
    const goesOn = Math.exp(-this.#epsilon / rangeSteps)
    for (;;) {
      let steps = 0
      while (steps < rangeSteps && this.#happens(goesOn)) steps += 1
      if (this.#below(2) === 0) return steps
      // Otherwise 0 would count twice.
      if (steps > 0) return -steps
    }
  }

  /** True with a chance that is slightly above the given one, and never 0. */
  #happens(chance: number): boolean {
    return this.#word() <= Math.ceil(chance * wordValues)
  }

  #below(count: number): number {
    for (;;) {
      const word = this.#word()
      if (word < wordValues - (wordValues % count)) return word % count
    }
  }

  #word(): number {
    if (this.#at === wordsAtOnce) {
      this.#random.fill(new Uint8Array(this.#words.buffer))
      this.#at = 0
    }
    this.#at += 1
    return this.#words[this.#at - 1]!
  }
}
