// The random numbers of Prio3, derived from seeds (draft-irtf-cfrg-vdaf-18 section 6.2, with
// TurboSHAKE128). Each use has a tag of its own.

import { wipe } from '@myelin/crypto'
import { turboShake128 } from '@myelin/crypto/turbo-shake'
import type { BitProof } from './bit-proof.ts'
import { areNumbers, isNumberAt, type PrimeField } from './prime-field.ts'

export const seedBytes = 32
const domain = 1
const draftVersion = 18

/** What a stream is used for (section 7.2). */
const uses = {
  measurementShare: 1,
  proofShare: 2,
  jointRandomness: 3,
  proveRandomness: 4,
  queryRandomness: 5,
  jointRandomnessSeed: 6,
  jointRandomnessPart: 7,
} as const

/** What all reports of one aggregation have in common. */
interface StreamTerms {
  readonly field: PrimeField
  readonly proofs: number
  readonly algorithm: number
  /** The same bytes for all who take part, such as the name of the application. */
  readonly context: Uint8Array
}

/** Returns the first bytes of a stream. */
type SeedStream = (length: number) => Uint8Array

/** All that clients and servers derive from seeds. Numbers come encoded, and the caller wipes them. */
export class ReportStreams {
  readonly #terms: StreamTerms
  readonly #sizes: BitProof

  constructor(terms: StreamTerms, sizes: BitProof) {
    this.#terms = terms
    this.#sizes = sizes
  }

  /** The shares of a server other than the first. */
  sharesOf(server: number, seed: Uint8Array): Readonly<Record<'bits' | 'proofs', Uint8Array>> {
    const stream = this.#stream('measurementShare', seed, Uint8Array.of(server))
    return {
      bits: readNumbers(this.#terms.field, stream, this.#sizes.bits),
      proofs: this.#forEachProof(
        this.#sizes.proofNumbers,
        'proofShare',
        seed,
        Uint8Array.of(server),
      ),
    }
  }

  jointPart(server: number, blind: Uint8Array, nonce: Uint8Array, share: Uint8Array): Uint8Array {
    return this.#stream(
      'jointRandomnessPart',
      blind,
      Uint8Array.of(server),
      nonce,
      share,
    )(seedBytes)
  }

  jointSeed(parts: readonly Uint8Array[]): Uint8Array {
    return this.#stream('jointRandomnessSeed', new Uint8Array(seedBytes), ...parts)(seedBytes)
  }

  jointNumbers(seed: Uint8Array): Uint8Array {
    return this.#forEachProof(this.#sizes.chunks, 'jointRandomness', seed)
  }

  proverNumbers(seed: Uint8Array): Uint8Array {
    return this.#forEachProof(this.#sizes.proverNumbers, 'proveRandomness', seed)
  }

  queryPoints(verifyKey: Uint8Array, nonce: Uint8Array): Uint8Array {
    return this.#forEachProof(1, 'queryRandomness', verifyKey, nonce)
  }

  #forEachProof(
    count: number,
    use: keyof typeof uses,
    seed: Uint8Array,
    ...binder: Uint8Array[]
  ): Uint8Array {
    const { field, proofs } = this.#terms
    return readNumbers(
      field,
      this.#stream(use, seed, Uint8Array.of(proofs), ...binder),
      proofs * count,
    )
  }

  /** Starts a stream from a seed and further bytes, which depend on the use. */
  #stream(use: keyof typeof uses, seed: Uint8Array, ...binder: Uint8Array[]): SeedStream {
    const { algorithm, context } = this.#terms
    const head = new Uint8Array(10)
    const view = new DataView(head.buffer)
    view.setUint16(0, 8 + context.length, true)
    view.setUint8(2, draftVersion)
    view.setUint32(4, algorithm)
    view.setUint16(8, uses[use])
    const parts = [head, context, Uint8Array.of(seed.length), seed, ...binder]
    return (length) => turboShake128(domain, parts, length)
  }
}

/** Reads numbers of a field, which stay encoded. Bytes that are no such number are left out. */
export function readNumbers(field: PrimeField, stream: SeedStream, count: number): Uint8Array {
  const { bytes } = field
  const length = count * bytes
  const first = stream(length)
  if (areNumbers(field, first)) return first
  // This happens to one number in 2^32 at most, so the stream is simply read again, and further.
  for (let more = bytes; ; more *= 2) {
    const longer = stream(length + more)
    let filled = 0
    for (let at = 0; at < longer.length && filled < length; at += bytes) {
      if (!isNumberAt(field, longer, at)) continue
      first.set(longer.subarray(at, at + bytes), filled)
      filled += bytes
    }
    wipe(longer)
    if (filled === length) return first
  }
}
