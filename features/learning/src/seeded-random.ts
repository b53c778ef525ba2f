// A seeded random generator for data, shuffling and initial weights: the same seed gives the same
// run on every machine. It is NOT cryptographic, since four outputs reveal its state. Keys and
// nonces use the `Random` port.
//
// The algorithm is xoshiro128** 1.1 (Blackman and Vigna, "Scrambled linear pseudorandom number
// generators", 2018). SplitMix64 (Steele, Lea and Flood, 2014) fills its state, as its authors
// advise.

import { demand } from './errors.ts'

const mask64 = (1n << 64n) - 1n
const goldenGamma = 0x9e3779b97f4a7c15n

/**
 * Returns output `index` (from 0) of SplitMix64 with `seed`. The generator is a counter, so each
 * output costs the same.
 */
export function splitMix64(seed: bigint, index: bigint): bigint {
  let z = (seed + (index + 1n) * goldenGamma) & mask64
  z = ((z ^ (z >> 30n)) * 0xbf58476d1ce4e5b9n) & mask64
  z = ((z ^ (z >> 27n)) * 0x94d049bb133111ebn) & mask64
  return z ^ (z >> 31n)
}

/** Fast, reproducible and predictable randomness. Use it for simulations and training only. */
export class SeededRandom {
  #a = 1
  #b = 2
  #c = 3
  #d = 4
  #spareNormal = Number.NaN

  /**
   * Creates a generator. `seed` and `stream` are safe integers from 0. In practice the streams of
   * one seed do not overlap, so item i of a series can use stream i and be generated alone.
   */
  constructor(seed: number, stream = 0) {
    const isValid = Number.isSafeInteger(seed) && seed >= 0
    demand(isValid, 'LEARNING_OPTION_INVALID', `the seed ${seed} must be a whole number from 0`)
    const isStream = Number.isSafeInteger(stream) && stream >= 0
    demand(
      isStream,
      'LEARNING_OPTION_INVALID',
      `the stream ${stream} must be a whole number from 0`,
    )
    const low = splitMix64(BigInt(seed), 2n * BigInt(stream))
    const high = splitMix64(BigInt(seed), 2n * BigInt(stream) + 1n)
    this.setState(
      Number(low & 0xffffffffn),
      Number(low >> 32n),
      Number(high & 0xffffffffn),
      // The generator cannot leave the state in which all words are zero.
      Number(high >> 32n) || 1,
    )
  }

  /** Sets the four 32-bit words of the state. At least one must not be zero. */
  setState(a: number, b: number, c: number, d: number): void {
    const isAlive = (a | b | c | d) !== 0
    demand(
      isAlive,
      'LEARNING_OPTION_INVALID',
      'the state is all zeros; set at least one word to another value',
    )
    this.#a = a | 0
    this.#b = b | 0
    this.#c = c | 0
    this.#d = d | 0
    this.#spareNormal = Number.NaN
  }

  /** Returns a uniform integer from 0 to 2^32 - 1. */
  u32(): number {
    const b = this.#b
    const product = Math.imul(b, 5)
    const result = Math.imul((product << 7) | (product >>> 25), 9)
    const c = this.#c ^ this.#a
    const d = this.#d ^ b
    this.#b = b ^ c
    this.#a ^= d
    this.#c = c ^ (b << 9)
    this.#d = (d << 11) | (d >>> 21)
    return result >>> 0
  }

  /** Returns a uniform number from 0 up to but not including 1, with 32 random bits. */
  unit(): number {
    return this.u32() / 0x1_0000_0000
  }

  /** Returns a uniform number from `low` to `high`. */
  between(low: number, high: number): number {
    return low + (high - low) * this.unit()
  }

  /**
   * Returns a uniform integer from 0 to `bound` - 1. Its bias is at most bound / 2^32, which does
   * not matter here.
   */
  below(bound: number): number {
    return Math.floor(this.unit() * bound)
  }

  /** Returns a normal number with mean 0 and variance 1 (Box and Muller 1958). */
  normal(): number {
    const spare = this.#spareNormal
    if (!Number.isNaN(spare)) {
      this.#spareNormal = Number.NaN
      return spare
    }
    // 1 - unit() is never 0, so its logarithm is finite.
    const radius = Math.sqrt(-2 * Math.log(1 - this.unit()))
    const angle = 2 * Math.PI * this.unit()
    this.#spareNormal = radius * Math.sin(angle)
    return radius * Math.cos(angle)
  }

  /** Shuffles `items` in place (Fisher and Yates; Durstenfeld 1964). */
  shuffle(items: Uint32Array): void {
    for (let i = items.length - 1; i > 0; i -= 1) {
      const j = this.below(i + 1)
      const item = items[i]!
      items[i] = items[j]!
      items[j] = item
    }
  }
}
