// Masks: vectors of 32-bit words that look random to all who do not know their seed. They are the
// keystream of AES-256 in counter mode from counter 2 on, which is what AES-GCM makes of zeros with a
// nonce of zeros (NIST SP 800-38D section 6.5). Each seed makes one mask, so the counter may repeat.

import { swap32 } from '@myelin/base'
import { fillAesKeystream, hkdf } from '@myelin/crypto'
import { type LongWork, sliceLength } from './long-work.ts'
import { isBigEndian, pieceWords, WordAdder } from './word-adder.ts'

const firstBlock = 2
const blockWords = 4

/** What is added to a vector, or subtracted: other words, or the mask of a seed. */
export type Term = { readonly sign: 1 | -1 } & (
  | { readonly words: Uint32Array }
  | { readonly seed: Uint8Array }
)

let adder: WordAdder | undefined

/**
 * Adds numbers of `width` words each, the lowest first, modulo 2^(32 width). It goes through `target` once for all
 * terms, so no mask is ever whole in memory.
 */
export function* addTerms(target: Uint32Array, terms: readonly Term[], width: number): LongWork {
  adder ??= new WordAdder()
  const step = pieceWords - (pieceWords % (blockWords * width))
  let added = 0
  for (let at = 0; at < target.length; at += step) {
    if (added >= sliceLength * width) {
      added = 0
      yield
    }
    const part = target.subarray(at, at + step)
    const bytes = new Uint8Array(adder.term.buffer, adder.term.byteOffset, part.byteLength)
    adder.sum.set(part)
    for (const term of terms) {
      if ('words' in term) adder.term.set(term.words.subarray(at, at + part.length))
      else {
        fillAesKeystream(term.seed, firstBlock + at / blockWords, bytes)
        if (isBigEndian) swap32(bytes)
      }
      adder.add(part.length, term.sign, width)
    }
    part.set(adder.sum.subarray(0, part.length))
    adder.wipe(part.length)
    added += part.length * terms.length
  }
}

/** Derives the seed of a mask for one session from a secret. The caller wipes both. */
export function maskSeed(secret: Uint8Array, session: Uint8Array, kind: 'own' | 'pair') {
  return hkdf('sha256', secret, session, seedInfo[kind], 32)
}

const seedInfo = {
  own: new TextEncoder().encode('myelin secure aggregation 1 own mask'),
  pair: new TextEncoder().encode('myelin secure aggregation 1 pair mask'),
} as const

/** Reads little-endian words in place if the bytes are aligned, and otherwise copies them. */
export function wordsOf(bytes: Uint8Array): Uint32Array {
  const own = bytes.byteOffset % 4 === 0 && !isBigEndian ? bytes : new Uint8Array(bytes)
  if (isBigEndian) swap32(own)
  return new Uint32Array(own.buffer, own.byteOffset, own.byteLength >> 2)
}

/** Returns the words as little-endian bytes, in the same memory if the machine has that order. */
export function bytesOfWords({ buffer, byteOffset, byteLength }: Uint32Array): Uint8Array {
  const bytes = new Uint8Array(buffer, byteOffset, byteLength)
  if (!isBigEndian) return bytes
  const swapped = bytes.slice()
  swap32(swapped)
  return swapped
}
