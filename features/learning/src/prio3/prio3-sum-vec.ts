// Adds up lists of small numbers that nobody has seen: Prio3SumVec (draft-irtf-cfrg-vdaf-18 section 7). A
// client splits its list into shares and uploads each of them once, to a server of its own. The servers
// check together that all numbers are in range, and add up their shares. As long as one of them keeps its
// shares to itself, the others learn nothing but the sum.
//
// Methods return a fault for what a peer has sent, and throw for wrong options. Computing time may depend on
// the numbers, so an attacker must not be able to measure the client.

import { concatBytes, equalBytes, err, ok, type Result } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import { wipe } from '@myelin/crypto'
import { checkOptions, demand } from '../errors.ts'
import { BitEncoding } from './bit-encoding.ts'
import { BitProof } from './bit-proof.ts'
import { runOnCpu } from './engines/cpu.ts'
import { FieldProgram, type Prio3Engine } from './engines/program.ts'
import {
  addNumbers,
  areNumbers,
  decodeNumbers,
  encodeNumbers,
  field64,
  field128,
  numbersIn,
  type PrimeField,
} from './prime-field.ts'
import { ReportStreams, seedBytes } from './seed-stream.ts'

/** The bytes of a nonce. Each report has its own. */
export const nonceBytes = 16

/** Options of `Prio3SumVec`. All who take part need the same. */
export interface SumVecOptions {
  /** The number of servers, from 2 to 255. */
  readonly servers: number
  /** The number of numbers in a list. */
  readonly length: number
  /** The largest number in a list. The smallest is 0. */
  readonly numberMax: number
  /** How many bits are checked together. The default makes the proof as short as possible. */
  readonly chunk?: number
  /** Keeps this application apart from others. */
  readonly context: Uint8Array
  /** Proves three times over a field of 64 bits instead, for half the bytes. The draft calls it experimental. */
  readonly isShort?: boolean
}

/** What a client uploads. */
export interface SumVecReport {
  readonly nonce: Uint8Array
  /** For all servers. */
  readonly publicShare: Uint8Array
  /** One for each server. */
  readonly inputShares: readonly Uint8Array[]
}

/** What a server remembers of a report until all of them have checked it. */
export interface SumVecCheck {
  readonly numbers: readonly bigint[]
  readonly seed: Uint8Array
}

/** Why a report does not count. */
export type ReportFault =
  | 'number_out_of_field'
  | 'report_length_invalid'
  | 'report_not_checkable'
  | 'report_out_of_range'
  | 'report_seeds_differ'

/** The nonce of a report, and secret bytes that are used once. */
type SplitRandom = { readonly nonce: Uint8Array; readonly random: Uint8Array }
/** What one server gets of a report. */
type ServerReport = Pick<SumVecReport, 'nonce' | 'publicShare'> & {
  readonly inputShare: Uint8Array
}
type Checked = Result<{ readonly state: SumVecCheck; readonly verifier: Uint8Array }, ReportFault>

/** A call of which only the long arithmetic is left. Disposing of it wipes the secrets that it has made. */
interface Begun<Outcome> extends Disposable {
  readonly program: FieldProgram
  finish(output: Uint8Array): Outcome
}

interface Variant {
  readonly field: PrimeField
  readonly algorithm: number
  readonly proofs: number
}

const regular: Variant = { field: field128, algorithm: 3, proofs: 1 }
const short: Variant = { field: field64, algorithm: 0xff_ff_ff_ff, proofs: 3 }

const sumVecRules: OptionRules<SumVecOptions> = {
  servers: is.number,
  length: is.number,
  numberMax: is.number,
  chunk: is.number,
  context: is.bytes,
  isShort: is.flag,
}

/** One way of adding up lists. It has no state, so clients and servers can each have their own. */
export class Prio3SumVec {
  readonly #options: SumVecOptions
  readonly #variant: Variant
  readonly #proof: BitProof
  readonly #streams: ReportStreams
  readonly #encoding: BitEncoding

  constructor(options: SumVecOptions) {
    checkOptions('Prio3SumVec', options, sumVecRules)
    const { servers, length, numberMax, isShort = false, context } = options
    const areCounts = [servers, length, numberMax, options.chunk ?? 1].every(
      (count) => Number.isInteger(count) && count > 0,
    )
    demand(
      areCounts && servers > 1 && servers < 256 && numberMax < 2 ** 32,
      'LEARNING_OPTION_INVALID',
      'use 2 to 255 servers, a whole length and chunk above 0, and numbers below 2^32',
    )
    this.#options = options
    this.#variant = isShort ? short : regular
    this.#encoding = new BitEncoding(this.#variant.field, { length, numberMax })
    const { bits } = this.#encoding
    const { chunk = Math.max(1, Math.round(Math.sqrt(bits))) } = options
    this.#proof = new BitProof(this.#variant.field, { bits, chunk })
    this.#streams = new ReportStreams({ ...this.#variant, context }, this.#proof)
  }

  /** How many random bytes `split` needs. */
  get randomBytes(): number {
    return 2 * this.#options.servers * seedBytes
  }

  /** Splits a list into one share for each server. `random` must be secret and used once. */
  split(numbers: readonly number[], how: SplitRandom): SumVecReport {
    using begun = this.#beginSplit(numbers, how)
    return begun.finish(runOnCpu(begun.program))
  }

  /** The same as `split`, with the arithmetic on an engine such as `Prio3Gpu`. */
  async splitOn(
    engine: Prio3Engine,
    numbers: readonly number[],
    how: SplitRandom,
  ): Promise<SumVecReport> {
    using begun = this.#beginSplit(numbers, how)
    return begun.finish(await engine.run(begun.program))
  }

  /**
   * Begins to check a report as one of the servers, which count from 0. All servers need the same secret
   * `verifyKey` of 32 bytes, which no client knows. `verifier` is for the other servers.
   */
  check(server: number, verifyKey: Uint8Array, report: ServerReport): Checked {
    const read = this.#beginCheck(server, verifyKey, report)
    if (!read.ok) return read
    using begun = read.value
    return begun.finish(runOnCpu(begun.program))
  }

  /** The same as `check`, with the arithmetic on an engine such as `Prio3Gpu`. */
  async checkOn(
    engine: Prio3Engine,
    server: number,
    verifyKey: Uint8Array,
    report: ServerReport,
  ): Promise<Checked> {
    const read = this.#beginCheck(server, verifyKey, report)
    if (!read.ok) return read
    using begun = read.value
    return begun.finish(await engine.run(begun.program))
  }

  /** Puts together what all servers have found, in their order. The result is for all of them. */
  combine(verifiers: readonly Uint8Array[]): Result<Uint8Array, ReportFault> {
    const { field, proofs } = this.#variant
    const { verifierNumbers } = this.#proof
    const length = proofs * verifierNumbers * field.bytes
    let sum = new Array<bigint>(proofs * verifierNumbers).fill(0n)
    const parts: Uint8Array[] = []
    for (const verifier of verifiers) {
      if (verifier.length !== length + seedBytes) return err('report_length_invalid')
      const numbers = decodeNumbers(field, verifier.subarray(0, length))
      if (!numbers.ok) return numbers
      sum = addNumbers(field, sum, numbers.value)
      parts.push(verifier.subarray(length))
    }
    for (let at = 0; at < proofs; at += 1)
      if (!this.#proof.isTrue(sum.slice(at * verifierNumbers, (at + 1) * verifierNumbers)))
        return err('report_out_of_range')
    return ok(this.#streams.jointSeed(parts))
  }

  /** Ends the check, and returns this server's share of the numbers. */
  accept(
    { numbers, seed }: SumVecCheck,
    combined: Uint8Array,
  ): Result<readonly bigint[], ReportFault> {
    return equalBytes(seed, combined) ? ok(numbers) : err('report_seeds_differ')
  }

  /** Adds up shares of several reports, and returns them for the other servers. */
  sum(shares: Iterable<readonly bigint[]>): Uint8Array {
    const { field } = this.#variant
    let sum = new Array<bigint>(this.#options.length).fill(0n)
    for (const share of shares) sum = addNumbers(field, sum, share)
    return encodeNumbers(field, sum)
  }

  /** Adds up the sums of all servers, which gives the sum of all lists. */
  total(sums: readonly Uint8Array[]): Result<number[], ReportFault> {
    const { field } = this.#variant
    const { length } = this.#options
    let total = new Array<bigint>(length).fill(0n)
    for (const encoded of sums) {
      if (encoded.length !== length * field.bytes) return err('report_length_invalid')
      const numbers = decodeNumbers(field, encoded)
      if (!numbers.ok) return numbers
      total = addNumbers(field, total, numbers.value)
    }
    return ok(total.map(Number))
  }

  #beginSplit(numbers: readonly number[], { nonce, random }: SplitRandom): Begun<SumVecReport> {
    demand(
      nonce.length === nonceBytes && random.length === this.randomBytes,
      'LEARNING_OPTION_INVALID',
      `pass a nonce of ${nonceBytes} bytes and ${this.randomBytes} random bytes`,
    )
    const { field, proofs } = this.#variant
    const streams = this.#streams
    const bits = this.#encoding.encode(numbers)
    // Each server has two seeds, and those of the first one come last. The copies outlast an engine's wait.
    const pairs = Array.from({ length: this.#options.servers }, (_, at) =>
      concatBytes(random.subarray(2 * at * seedBytes, 2 * (at + 1) * seedBytes)),
    )
    const ownPair = pairs.pop()!
    const [blind, proverSeed] = halves(ownPair)
    const others = pairs.map((pair, at) => {
      const [seed, otherBlind] = halves(pair)
      const shares = streams.sharesOf(at + 1, seed)
      return { ...shares, part: streams.jointPart(at + 1, otherBlind, nonce, shares.bits) }
    })
    const sharing = new FieldProgram(field, this.#encoding.bits)
    sharing.copy([this.#encoding.bits], [0, 1], [sharing.put(bits), 1])
    for (const other of others) subtractFromOutput(sharing, other.bits)
    const ownBits = runOnCpu(sharing)
    const parts = [streams.jointPart(0, blind, nonce, ownBits), ...others.map(({ part }) => part)]
    const joint = streams.jointNumbers(streams.jointSeed(parts))
    const seeds = streams.proverNumbers(proverSeed)
    const program = new FieldProgram(field, proofs * this.#proof.proofNumbers)
    this.#proof.prove(program, { bits: this.#proof.putBits(program, bits), joint, seeds })
    for (const other of others) subtractFromOutput(program, other.proofs)
    const secrets = [
      bits,
      ownBits,
      ownPair,
      seeds,
      ...others.flatMap((one) => [one.bits, one.proofs]),
    ]
    return begunOf(program, secrets, (proof) => ({
      nonce,
      publicShare: concatBytes(...parts),
      inputShares: [concatBytes(ownBits, proof, blind), ...pairs],
    }))
  }

  #beginCheck(
    server: number,
    verifyKey: Uint8Array,
    report: ServerReport,
  ): Result<Begun<Checked>, ReportFault> {
    const { nonce, publicShare, inputShare } = report
    const { servers, length } = this.#options
    const { field, proofs } = this.#variant
    const streams = this.#streams
    const bitsBytes = this.#encoding.bits * field.bytes
    const headBytes =
      server === 0 ? bitsBytes + proofs * this.#proof.proofNumbers * field.bytes : seedBytes
    const isWhole = nonce.length === nonceBytes && publicShare.length === servers * seedBytes
    if (!isWhole || inputShare.length !== headBytes + seedBytes) return err('report_length_invalid')
    const points = numbersIn(field.bytes, streams.queryPoints(verifyKey, nonce))
    if (!points.every((point) => this.#proof.isSafe(point))) return err('report_not_checkable')
    // A copy, so that what is checked here is what an engine gets later.
    const head = concatBytes(inputShare.subarray(0, headBytes))
    if (server === 0 && !areNumbers(field, head)) return err('number_out_of_field')
    const shares =
      server === 0
        ? { bits: head.subarray(0, bitsBytes), proofs: head.subarray(bitsBytes) }
        : streams.sharesOf(server, head)
    const part = streams.jointPart(server, inputShare.subarray(headBytes), nonce, shares.bits)
    const seed = streams.jointSeed(
      Array.from({ length: servers }, (_, at) =>
        at === server ? part : publicShare.subarray(at * seedBytes, (at + 1) * seedBytes),
      ),
    )
    const verifiers = proofs * this.#proof.verifierNumbers
    const program = new FieldProgram(field, verifiers + length)
    const bits = this.#proof.putBits(program, shares.bits)
    const joint = streams.jointNumbers(seed)
    this.#proof.query(program, { bits, joint, proofs: shares.proofs, points, shares: servers })
    this.#encoding.decode(program, { bits, to: verifiers })
    const finish = (output: Uint8Array): Checked => {
      const numbers = numbersIn(field.bytes, output.subarray(verifiers * field.bytes))
      const verifier = concatBytes(output.subarray(0, verifiers * field.bytes), part)
      return ok({ state: { numbers, seed }, verifier })
    }
    return ok(begunOf(program, [head, shares.bits, shares.proofs], finish))
  }
}

function halves(pair: Uint8Array): [Uint8Array, Uint8Array] {
  return [pair.subarray(0, seedBytes), pair.subarray(seedBytes)]
}

function subtractFromOutput(program: FieldProgram, share: Uint8Array): void {
  const count = share.length / program.field.bytes
  program.step('subtract', [count], [0, 1], [0, 1], [program.put(share), 1])
}

function begunOf<Outcome>(
  program: FieldProgram,
  secrets: Uint8Array[],
  finish: (output: Uint8Array) => Outcome,
): Begun<Outcome> {
  return {
    program,
    finish: (output) => {
      secrets.push(output)
      return finish(output)
    },
    [Symbol.dispose]: () => {
      for (const secret of secrets) wipe(secret)
    },
  }
}
