// Whole numbers with Skellam's distribution, from a cryptographic source: the difference of two Poisson
// numbers. These are drawn by transformed rejection (Hörmann 1993, "The Transformed Rejection Method for
// Generating Poisson Random Variables", algorithm PTRS). Their chances are computed as differences from the
// most likely number, since their factorials are far too large for doubles (Loader 2000, "Fast and Accurate
// Computation of Binomial Probabilities").

import type { Random } from '@myelin/base'
import { demand } from '../errors.ts'

/** Draws this many numbers at once. */
const blockLength = 4_096
/** The method needs a mean of 10. With such a small one, there would be hardly any noise. */
const varianceMin = 100

/** A source of whole numbers with mean 0. */
export class SkellamNoise {
  readonly #random: Random
  readonly #mean: number
  readonly #words = new Uint32Array(2 * blockLength)
  #at = 2 * blockLength

  constructor(random: Random, variance: number) {
    demand(
      variance >= varianceMin && variance < 2 ** 52,
      'LEARNING_OPTION_INVALID',
      `noise with a variance of ${variance} hides nothing or everything; use more or less of it`,
    )
    this.#random = random
    this.#mean = variance / 2
  }

  next(): number {
    return this.#poisson() - this.#poisson()
  }

  #poisson(): number {
    const mean = this.#mean
    const b = 0.931 + 2.53 * Math.sqrt(mean)
    const a = -0.059 + 0.02483 * b
    const inverseAlpha = 1.1239 + 1.1328 / (b - 3.4)
    const quick = 0.9277 - 3.6224 / (b - 2)
    for (;;) {
      const u = this.#unit() - 0.5
      const v = this.#unit()
      const edge = 0.5 - Math.abs(u)
      const count = Math.floor(((2 * a) / edge + b) * u + mean + 0.43)
      if (edge >= 0.07 && v <= quick) return count
      if (count < 0 || (edge < 0.013 && v > edge)) continue
      if (Math.log((v * inverseAlpha) / (a / edge ** 2 + b)) <= lnChance(count, mean)) return count
    }
  }

  /** A number above 0 and below 1. */
  #unit(): number {
    if (this.#at === this.#words.length) {
      this.#random.fill(new Uint8Array(this.#words.buffer))
      this.#at = 0
    }
    const high = this.#words[this.#at]!
    const low = this.#words[this.#at + 1]!
    this.#at += 2
    return (high * 2 ** 20 + (low >>> 12) + 0.5) / 2 ** 52
  }
}

/** The logarithm of the chance of a count, if so many are expected. */
export function lnChance(count: number, mean: number): number {
  if (count === 0) return -mean
  const remainder = 1 / (12 * count) - 1 / (360 * count ** 3)
  return -remainder - deviance(count, mean) - Math.log(2 * Math.PI * count) / 2
}

/** Returns count ln(count / mean) + mean - count, without the loss of digits that this would have. */
function deviance(count: number, mean: number): number {
  const apart = (count - mean) / mean
  if (Math.abs(apart) > 0.1) return count * Math.log(count / mean) + mean - count
  let power = apart * apart
  let sum = 0
  for (let n = 2; Math.abs(power) > 1e-18 * apart * apart; n += 1) {
    sum += power / (n * (n - 1))
    power *= -apart
  }
  return mean * sum
}
