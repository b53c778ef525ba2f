// Checks the frame of what SEAL 4.1 has saved, before SEAL reads it. SEAL believes the counts in its input, and
// unpacks compressed parts at any depth. Here every count has one allowed value and nothing is compressed, so a peer
// chooses only the coefficients. Pure.

import { keysOf, type Layout, parameterSets, queryScale } from './layout.ts'

const headerBytes = 16
const idBytes = 32
/** From it SEAL makes the second polynomial. It follows the kind of generator, which is 1 or 2. */
const seedBytes = 64
/** The magic number, the size of the header, version 4.1 and no compression, as a little-endian number. */
const headerStart = 0x0104_10a1_5en

/** Bytes whose frame is right, with the places of what scheme.ts has yet to check. */
export interface Framed {
  readonly bytes: Uint8Array
  readonly primes: number
  /** Where the ids of the parameters begin. */
  readonly ids: readonly number[]
  /** Where the polynomials begin. Each has all its coefficients for one prime after the other. */
  readonly polynomials: readonly number[]
}

/** A fresh ciphertext with the scale of queries. */
export function frameQuery({ parameters }: Layout, bytes: Uint8Array): Framed | undefined {
  const { degree, primes } = parameterSets[parameters]
  const reader = new Reader(bytes, degree, primes - 1)
  return reader.ciphertext() === queryScale ? reader.end() : undefined
}

/** A ciphertext at the last level. */
export function frameAnswer({ parameters }: Layout, bytes: Uint8Array): Framed | undefined {
  const reader = new Reader(bytes, parameterSets[parameters].degree, 1)
  return Math.abs(Math.log2(reader.ciphertext()) - 40) < 1 ? reader.end() : undefined
}

/** `GaloisKeys` or `RelinKeys` that have the key at this place of `keysOf`, and no other. */
export function frameKey(layout: Layout, part: number, bytes: Uint8Array): Framed | undefined {
  const key = keysOf(layout)[part]
  if (key === undefined) return undefined
  const { degree, primes } = parameterSets[layout.parameters]
  const [places, place] = key === 'relinearise' ? [1, 0] : [degree, galoisPlace(key, degree)]
  const reader = new Reader(bytes, degree, primes)
  if (reader.header() !== bytes.length) return undefined
  reader.id()
  if (!reader.is(places)) return undefined
  for (let at = 0; at < places; at += 1) {
    const count = at === place ? primes - 1 : 0
    if (!reader.is(count)) return undefined
    for (let left = count; left > 0; left -= 1) if (reader.ciphertext() !== 1) return undefined
  }
  return reader.end()
}

/** A rotation is the automorphism for 3^slots, and SEAL keeps a place for each odd number. */
function galoisPlace(slots: number, degree: number): number {
  let element = 1
  for (let at = 0; at < slots; at += 1) element = (element * 3) % (2 * degree)
  return (element - 1) / 2
}

/** Numbers that are wrong or missing are NaN. */
class Reader {
  readonly #bytes: Uint8Array
  readonly #view: DataView
  readonly #degree: number
  readonly #primes: number
  readonly #ids: number[] = []
  readonly #polynomials: number[] = []
  #at = 0

  constructor(bytes: Uint8Array, degree: number, primes: number) {
    this.#bytes = bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    this.#degree = degree
    this.#primes = primes
  }

  end(): Framed | undefined {
    if (this.#at !== this.#bytes.length) return undefined
    return {
      bytes: this.#bytes,
      primes: this.#primes,
      ids: this.#ids,
      polynomials: this.#polynomials,
    }
  }

  id(): void {
    this.#ids.push(this.#skip(idBytes))
  }

  /** Without `BigInt`, because a key has thousands of counts. */
  is(count: number): boolean {
    const at = this.#skip(8)
    if (this.#at > this.#bytes.length) return false
    return this.#view.getUint32(at, true) === count && this.#view.getUint32(at + 4, true) === 0
  }

  /** Returns the size of the object, with its header. */
  header(): number {
    return this.#word() === headerStart ? Number(this.#word()) : Number.NaN
  }

  /** Reads two polynomials, of which the second may be a seed, and returns their scale. */
  ciphertext(): number {
    const [start, words] = [this.#at, this.#degree * this.#primes]
    const size = this.header()
    this.id()
    const isTransformed = this.#bytes[this.#skip(1)] === 1
    if (!(isTransformed && this.is(2) && this.is(this.#degree) && this.is(this.#primes)))
      return Number.NaN
    const scaleAt = this.#skip(8)
    // The correction factor, which CKKS does not use.
    if (!this.is(1)) return Number.NaN
    const count = (this.header() - headerBytes - 8) / 8 / words
    if (!((count === 1 || count === 2) && this.is(count * words))) return Number.NaN
    for (let at = 0; at < count; at += 1) this.#polynomials.push(this.#skip(8 * words))
    if (count === 1 && !this.#seed()) return Number.NaN
    return this.#at === start + size ? this.#view.getFloat64(scaleAt, true) : Number.NaN
  }

  #seed(): boolean {
    if (this.header() !== headerBytes + 1 + seedBytes) return false
    const generator = this.#bytes[this.#skip(1 + seedBytes)]
    return generator === 1 || generator === 2
  }

  #word(): bigint | undefined {
    const at = this.#skip(8)
    return this.#at <= this.#bytes.length ? this.#view.getBigUint64(at, true) : undefined
  }

  /** Returns where the skipped bytes begin. */
  #skip(bytes: number): number {
    this.#at += bytes
    return this.#at - bytes
  }
}
