// Normally distributed noise that nobody can predict (Box and Muller 1958), from a cryptographic source.

import type { Random } from '@myelin/base'

/** Draws this many numbers at once. */
const blockLength = 4_096

/** A source of normal numbers with mean 0 and variance 1. */
export class GaussianNoise {
  readonly #random: Random
  readonly #words = new Uint32Array(2 * blockLength)
  readonly #normals = new Float64Array(blockLength)
  #at = blockLength

  constructor(random: Random) {
    this.#random = random
  }

  next(): number {
    if (this.#at === blockLength) this.#fill()
    const normal = this.#normals[this.#at]!
    this.#at += 1
    return normal
  }

  #fill(): void {
    this.#random.fill(new Uint8Array(this.#words.buffer))
    for (let at = 0; at < blockLength; at += 2) {
      // Two words are one number of 53 bits above 0 and at most 1, so its logarithm is finite.
      const unit = uniform(this.#words[2 * at]!, this.#words[2 * at + 1]!)
      const turn = uniform(this.#words[2 * at + 2]!, this.#words[2 * at + 3]!)
      const radius = Math.sqrt(-2 * Math.log(unit))
      this.#normals[at] = radius * Math.cos(2 * Math.PI * turn)
      this.#normals[at + 1] = radius * Math.sin(2 * Math.PI * turn)
    }
    this.#at = 0
  }
}

function uniform(high: number, low: number): number {
  return (high * 2 ** 21 + (low >>> 11) + 1) / 2 ** 53
}
