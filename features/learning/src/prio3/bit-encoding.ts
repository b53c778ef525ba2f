// Writes numbers as bits (draft-irtf-cfrg-vdaf-18 section 7.4.2). The last bit of a number counts for as much as is
// missing to the largest number, so no choice of bits gives a number that is too large.

import { demand } from '../errors.ts'
import type { FieldProgram } from './engines/program.ts'
import type { PrimeField } from './prime-field.ts'

interface Range {
  readonly length: number
  readonly numberMax: number
}

export class BitEncoding {
  /** The number of bits of a whole list. */
  readonly bits: number
  readonly #field: PrimeField
  readonly #range: Range
  /** What each bit of a number counts for. */
  readonly #weights: readonly number[]

  constructor(field: PrimeField, range: Range) {
    const plain = Math.floor(Math.log2(range.numberMax))
    const powers = Array.from({ length: plain }, (_, at) => 2 ** at)
    this.#weights = [...powers, range.numberMax - (2 ** plain - 1)]
    this.#field = field
    this.#range = range
    this.bits = range.length * this.#weights.length
  }

  /** Returns each bit as an encoded number of the field. The caller wipes them. */
  encode(numbers: readonly number[]): Uint8Array {
    const { length, numberMax } = this.#range
    const isWrong = (one: number) => !Number.isInteger(one) || one < 0 || one > numberMax
    demand(
      numbers.length === length && numbers.findIndex(isWrong) < 0,
      'LEARNING_OPTION_INVALID',
      `pass ${length} whole numbers from 0 to ${numberMax}`,
    )
    const { bytes } = this.#field
    const plain = this.#weights.length - 1
    const encoded = new Uint8Array(this.bits * bytes)
    let at = 0
    for (const number of numbers) {
      const high = number >>> plain
      const rest = number - high * this.#weights[plain]!
      for (let bit = 0; bit < plain; bit += 1) encoded[at + bit * bytes] = (rest >>> bit) & 1
      encoded[at + plain * bytes] = high
      at += (plain + 1) * bytes
    }
    return encoded
  }

  /** Adds the steps that turn a share of the bits into a share of the numbers. They overwrite the bits. */
  decode(
    program: FieldProgram,
    { bits, to }: { readonly bits: number; readonly to: number },
  ): void {
    const each = this.#weights.length
    const all = [this.#range.length] as const
    const lastWeight = program.factors(BigInt(this.#weights[each - 1]!))
    program.step('multiply', all, [to, 1], [bits + each - 1, each], [lastWeight])
    if (each === 1) return
    // The other weights are powers of two, for which Horner's rule needs no product.
    const sum = [bits + each - 2, each] as const
    for (let bit = each - 3; bit >= 0; bit -= 1) {
      program.step('add', all, sum, sum, sum)
      program.step('add', all, sum, sum, [bits + bit, each])
    }
    program.step('add', all, [to, 1], [to, 1], sum)
  }
}
