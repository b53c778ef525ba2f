// Polynomials that are given by their values at the powers of a root of unity, whose number is a power
// of two (draft-irtf-cfrg-vdaf-18 section 6.1.3). The methods add steps to a program, and take and return places.

import type { FieldProgram } from './engines/program.ts'
import { rootOfUnity } from './prime-field.ts'

/** Several polynomials side by side: a row of `width` numbers for each of `count` points. */
interface Table {
  readonly at: number
  readonly count: number
  readonly width: number
}

/** For polynomials of `points` values, and for their products, which have twice as many. */
export class Polynomials {
  readonly #program: FieldProgram
  readonly #points: number
  readonly #root: bigint
  /** The factors 1, w, w², … and 1 again, for the root w whose order is twice the points. */
  readonly #powers: number

  constructor(program: FieldProgram, points: number) {
    this.#program = program
    this.#points = points
    this.#root = rootOfUnity(program.field, 2 * points)
    this.#powers = program.reserve(2 * points + 1)
    program.copy([2], [this.#powers, 1], [program.factors(1n, this.#root), 1])
    for (let known = 1; known <= points; known *= 2) {
      const last = this.#powers + known
      program.step('multiply', [known], [last + 1, 1], [this.#powers + 1, 1], [last])
    }
  }

  /** Replaces the values of `width` polynomials by those at the odd powers of w. */
  moveBetween(at: number, width: number): void {
    const count = this.#points
    const table = { at, count, width }
    // The coefficients come out in bit-reversed order, which is how the way back takes them.
    for (let half = count / 2; half >= 1; half /= 2) this.#butterflies('gather', table, half, true)
    const shifts = this.#reversedPowers(this.#root, count)
    this.#program.step('multiply', [width, count], [at, 1, width], [at, 1, width], [shifts, 0, 1])
    for (let half = 1; half < count; half *= 2) this.#butterflies('spread', table, half, false)
  }

  /**
   * Fills in the last value of a product, whose degree is too low to need it. Its highest coefficient is 0,
   * which is the sum of all values, each times its place on the circle.
   */
  completeProduct(at: number): void {
    const known = 2 * this.#points - 1
    const last = [at + known] as const
    this.#program.step('dot', [known], last, [at, 1], [this.#powers + 1, 1])
    this.#program.step('subtract', [1], last, [this.#program.zero], last)
  }

  /**
   * The factors that `count` values count for when their polynomial is evaluated at `point`. They are the inverse
   * transform of its powers.
   */
  weightsAt(point: bigint, count: number): number {
    const table = { at: this.#reversedPowers(point, count), count, width: 1 }
    for (let half = 1; half < count; half *= 2) this.#butterflies('spread', table, half, true)
    return table.at
  }

  /** One stage of a number-theoretic transform, between rows that are `half` apart. */
  #butterflies(kernel: 'gather' | 'spread', table: Table, half: number, isInverse: boolean): void {
    const { at, count, width } = table
    const strides = [1, width, 2 * half * width] as const
    const stride = this.#points / half
    this.#program.step(
      kernel,
      [width, half, count / (2 * half)],
      [at, ...strides],
      [at + half * width, ...strides],
      isInverse ? [this.#powers + 2 * this.#points, 0, -stride] : [this.#powers, 0, stride],
    )
  }

  /** The first `count` powers as factors, each divided by `count`, in bit-reversed order. */
  #reversedPowers(base: bigint, count: number): number {
    const program = this.#program
    const { modulus } = program.field
    const squares = [base]
    while (2 ** squares.length < count) squares.unshift(squares[0]! ** 2n % modulus)
    // The count divides the prime minus 1, which gives its inverse.
    const factors = program.factors(modulus - (modulus - 1n) / BigInt(count), ...squares)
    const at = program.reserve(count)
    program.copy([1], [at], [factors])
    for (let known = 1, square = factors + 1; known < count; known *= 2, square += 1)
      program.step('multiply', [known], [at + known, 1], [at, 1], [square])
    return at
  }
}
