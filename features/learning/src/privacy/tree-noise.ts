// Noise that a coordinator adds to the sum of all rounds so far instead of to each round (Kairouz et al. 2021,
// "Practical and Private (Deep) Learning Without Sampling or Shuffling"). The rounds are the leaves of a binary
// tree, and each node has noise of its own. A sum of rounds consists of few nodes, so it has little noise, and
// an example that counts in one round is hidden by the nodes above it. No random samples are needed.

import type { Random } from '@myelin/base'
import { GaussianNoise } from './gaussian-noise.ts'

/** The most nodes to which one of so many rounds belongs. */
export function treeLevels(rounds: number): number {
  return Math.ceil(Math.log2(rounds + 1))
}

/** Gives the noise of round after round. */
export class TreeNoise {
  readonly #normal: GaussianNoise
  readonly #length: number
  /** The noise of the nodes that make up the sum of all rounds so far, by their levels. */
  readonly #nodes: (Float64Array | undefined)[] = []

  constructor(random: Random, length: number) {
    this.#normal = new GaussianNoise(random)
    this.#length = length
  }

  /** Returns by how much the noise in the sum changes with the next round, for a deviation of 1 in each node. */
  next(): Float64Array {
    const change = new Float64Array(this.#length)
    let level = 0
    // As in counting up, full levels become one node above them.
    for (; this.#nodes[level] !== undefined; level += 1) {
      const node = this.#nodes[level]!
      for (let at = 0; at < change.length; at += 1) change[at]! -= node[at]!
      this.#nodes[level] = undefined
    }
    const fresh = Float64Array.from({ length: this.#length }, () => this.#normal.next())
    this.#nodes[level] = fresh
    for (let at = 0; at < change.length; at += 1) change[at]! += fresh[at]!
    return change
  }
}
