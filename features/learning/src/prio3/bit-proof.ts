// Proves to servers that hold shares of a list that each of its numbers is 0 or 1, without showing them
// any (Boneh et al. 2019, theorem 4.3; draft-irtf-cfrg-vdaf-18 sections 7.3 and 7.4.3).
//
// A number b is a bit if b·(b - 1) is 0. The list is cut into chunks. For each chunk, the products of its
// bits are added up, each times a power of a random number. The prover shows the polynomial that these sums
// lie on, and the servers check it at a random point.

import type { FieldProgram } from './engines/program.ts'
import { Polynomials } from './polynomials.ts'
import { encodeNumbers, inverse, type PrimeField, power } from './prime-field.ts'

/** What the proofs of one report are about. */
interface Statement {
  /** The place of the bits, or of a share of them, from `putBits`. */
  readonly bits: number
  /** For each proof, one random number for each chunk. */
  readonly joint: Uint8Array
}

/** The inputs of all multiplications: a row for each point, with a column for each wire. */
interface Wires {
  readonly at: number
  /** The factor R. It turns a number into a factor, and a product of two numbers into a number. */
  readonly scale: number
  readonly one: number
}

/** The sizes that follow from the number of bits. */
export class BitProof {
  readonly field: PrimeField
  readonly bits: number
  readonly chunk: number
  readonly chunks: number
  /** The number of values of each polynomial: a random one, one for each chunk, and zeros. */
  readonly #points: number

  constructor(
    field: PrimeField,
    { bits, chunk }: { readonly bits: number; readonly chunk: number },
  ) {
    this.field = field
    this.bits = bits
    this.chunk = chunk
    this.chunks = Math.ceil(bits / chunk)
    this.#points = 2 ** Math.ceil(Math.log2(1 + this.chunks))
  }

  /** How many random numbers the prover needs. */
  get proverNumbers(): number {
    return 2 * this.chunk
  }

  get proofNumbers(): number {
    return 2 * this.chunk + 2 * this.#points - 1
  }

  get verifierNumbers(): number {
    return 2 + 2 * this.chunk
  }

  /** Returns the place of the bits, which zeros fill up to whole chunks. */
  putBits(program: FieldProgram, bits: Uint8Array): number {
    return program.put(bits, this.chunks * this.chunk)
  }

  /** Adds the steps that write one proof after the other to the output, as many as there are `seeds` for. */
  prove(program: FieldProgram, statement: Statement & { readonly seeds: Uint8Array }): void {
    const { chunk, chunks, proverNumbers: width } = this
    const points = this.#points
    const polynomials = new Polynomials(program, points)
    const wires = {
      at: program.reserve(points * width),
      scale: program.factors(1n << BigInt(8 * this.field.bytes)),
      one: program.put(encodeNumbers(this.field, [1n])),
    }
    const [joint, seeds] = [program.put(statement.joint), program.put(statement.seeds)]
    const products = (to: number, rows: number) =>
      program.step('dot', [chunk, rows], [to, 0, 2], [wires.at, 2, width], [wires.at + 1, 2, width])
    const proofs = statement.seeds.length / this.field.bytes / width
    for (let proof = 0; proof < proofs; proof += 1) {
      const to = proof * this.proofNumbers
      const values = to + width
      program.copy([width], [to, 1], [seeds + proof * width, 1])
      this.#evaluate(program, wires, {
        bits: statement.bits,
        seeds: to,
        joint: joint + proof * chunks,
      })
      // The proof before this one has left its values in the rows of zeros.
      const padding = (points - chunks - 1) * width
      program.copy([padding], [wires.at + (chunks + 1) * width, 1], [program.zero])
      products(values, chunks + 1)
      polynomials.moveBetween(wires.at, width)
      // The polynomial has one coefficient less than there are values.
      products(values + 1, points - 1)
      program.step('multiply', [2 * points - 1], [values, 1], [values, 1], [wires.scale])
    }
  }

  /** Whether a query at this point would show no value. One that would practically never comes up. */
  isSafe(point: bigint): boolean {
    return power(this.field, point, BigInt(2 * this.#points)) !== 1n
  }

  /** Adds the steps that write this server's share of what `isTrue` judges to the output, for each proof. */
  query(
    program: FieldProgram,
    statement: Statement & {
      readonly proofs: Uint8Array
      readonly points: readonly bigint[]
      readonly shares: number
    },
  ): void {
    const { field, chunk, chunks, proverNumbers: width } = this
    const count = 2 * this.#points
    const polynomials = new Polynomials(program, this.#points)
    const [joint, one] = [program.put(statement.joint), program.factors(1n)]
    const scale = program.factors(1n << BigInt(8 * field.bytes))
    // Each server subtracts its part of the 1.
    const part = program.put(encodeNumbers(field, [inverse(field, BigInt(statement.shares))]))
    const [squares, factors] = [program.reserve(chunks), program.reserve(chunk * chunks)]
    const proofBytes = this.proofNumbers * field.bytes
    for (const [proof, point] of statement.points.entries()) {
      const to = proof * this.verifierNumbers
      const shown = statement.proofs.subarray(proof * proofBytes, (proof + 1) * proofBytes)
      const seeds = program.put(shown, width + count)
      const values = seeds + width
      polynomials.completeProduct(values)
      // The results of the chunks are at the even places, after the random value.
      program.step('dot', [chunks], [to], [values + 2, 2], [one])
      // The wires are only needed at the point, so each power of a chunk's random number comes with its weight.
      const weights = polynomials.weightsAt(point, this.#points)
      const [ofChunks, square] = [[weights + 1, 1] as const, [squares, 1] as const]
      const powers = [factors, 1, chunks] as const
      program.step('multiply', [chunks], square, [joint + proof * chunks, 1], [scale])
      program.step('multiply', [chunks], powers, square, ofChunks)
      for (let known = 1; known < chunk; known *= 2) {
        const next = [factors + known * chunks, 1, chunks] as const
        program.step('multiply', [chunks, Math.min(known, chunk - known)], next, powers, square)
        program.step('multiply', [chunks], square, square, square)
      }
      const [bits, parts] = [[statement.bits, chunk, 1] as const, program.reserve(1)]
      program.step('multiply', [width], [to + 1, 1], [seeds, 1], [weights])
      program.step('dot', [chunks, chunk], [to + 1, 0, 2], bits, powers)
      program.step('dot', [chunks, chunk], [to + 2, 0, 2], bits, ofChunks)
      program.step('dot', [chunks], [parts], [part], ofChunks)
      program.step('subtract', [chunk], [to + 2, 2], [to + 2, 2], [parts])
      const finer = polynomials.weightsAt(point, count)
      program.step('dot', [count], [to + 1 + width], [values, 1], [finer, 1])
    }
  }

  /** Judges the sum of what all servers have found. */
  isTrue([output, ...checks]: readonly bigint[]): boolean {
    const check = checks.pop()
    let product = 0n
    for (let wire = 0; wire < checks.length; wire += 2) product += checks[wire]! * checks[wire + 1]!
    return output === 0n && product % this.field.modulus === check
  }

  /** Fills the first row with the seeds, and one more for each chunk. */
  #evaluate(
    program: FieldProgram,
    { at, scale, one }: Wires,
    { bits, seeds, joint }: Readonly<Record<'bits' | 'seeds' | 'joint', number>>,
  ): void {
    const { chunk, chunks, proverNumbers: width } = this
    const first = at + width
    const left = [first, 2, width] as const
    program.copy([width], [at, 1], [seeds, 1])
    // The left wires first get the powers of the random number of their row, twice as many with each step.
    program.step('multiply', [chunks], [first, width], [joint, 1], [scale])
    for (let known = 1; known < chunk; known *= 2) {
      const next = first + 2 * known
      const grid = [Math.min(known, chunk - known), chunks] as const
      program.step('multiply', grid, [next, 2, width], left, [next - 2, 0, width])
    }
    program.step('multiply', [chunk, chunks], left, left, [bits, 1, chunk])
    program.step('subtract', [chunk, chunks], [first + 1, 2, width], [bits, 1, chunk], [one])
  }
}
