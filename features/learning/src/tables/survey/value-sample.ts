// A uniform sample of a column's values (Vitter's algorithm R), so that quantiles take the same memory for any
// number of rows, in any order.

import { SeededRandom } from '../../seeded-random.ts'
import type { Readings } from '../cells/readings.ts'

/** Values of which each stands for `weight` rows. */
export interface Weighted {
  readonly values: Float64Array
  readonly weight: number
}

export class ValueSample {
  readonly #size: number
  readonly #random = new SeededRandom(1)
  readonly #kept: Record<keyof Readings, number[]> = { first: [], second: [] }
  #count = 0
  #least = Infinity
  #most = -Infinity

  constructor(size: number) {
    this.#size = size
  }

  add(first: number, second: number): void {
    this.#count += 1
    if (first === second) {
      this.#least = Math.min(this.#least, first)
      this.#most = Math.max(this.#most, first)
    }
    const at = this.#count <= this.#size ? this.#count - 1 : this.#random.below(this.#count)
    if (at >= this.#size) return
    this.#kept.first[at] = Number.isNaN(first) ? second : first
    this.#kept.second[at] = Number.isNaN(second) ? first : second
  }

  /** The extremes are always there, so that neither a wrong cell nor a rare flag is missed. */
  parts(reading: keyof Readings): Weighted[] {
    const values = Float64Array.from(this.#kept[reading])
    const missed = Float64Array.of(this.#least, this.#most).filter(
      (one) => Number.isFinite(one) && !values.includes(one),
    )
    return [
      { values, weight: (this.#count - missed.length) / Math.max(1, values.length) },
      { values: missed, weight: 1 },
    ]
  }
}
