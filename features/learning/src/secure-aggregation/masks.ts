// Masks: vectors of 32-bit words that look random to all who do not know their seed. They are the
// keystream of AES-256 in counter mode. AES-GCM encrypts with that mode (NIST SP 800-38D section
// 6.5, from counter 2 on), so a mask is what it makes of zeros, and the tag is dropped.

import { emptyBytes, swap32 } from '@myelin/base'
import { aeadTagBytes, aes256Gcm, hkdf, wipe } from '@myelin/crypto'

/** Each seed makes one mask, so the nonce never changes. */
const nonce = new Uint8Array(aes256Gcm.nonceBytes)
const isBigEndian = new Uint8Array(Uint16Array.of(1).buffer)[0] === 0

/** Here masks are made, since new memory costs more time than a mask. It is zero between two of them. */
let pad = new Uint32Array(0)

/** Adds the mask of a seed to `target`, or subtracts it. Each number has `width` words. */
export function applyMask(target: Uint32Array, seed: Uint8Array, sign: 1 | -1, width = 1): void {
  const { length, byteLength } = target
  if (pad.byteLength !== byteLength + aeadTagBytes) pad = new Uint32Array(length + aeadTagBytes / 4)
  const bytes = new Uint8Array(pad.buffer)
  aes256Gcm.sealInto(seed, nonce, bytes.subarray(0, byteLength), emptyBytes, bytes, 0)
  if (isBigEndian) swap32(bytes)
  addWords(target, pad, sign, width)
  wipe(bytes)
}

/** Adds or subtracts numbers of `width` words each, the lowest first, modulo 2^(32 width). */
export function addWords(target: Uint32Array, other: Uint32Array, sign: 1 | -1, width = 1): void {
  const { length } = target
  if (width > 1)
    for (let from = 0; from < length; from += width)
      for (let at = from, carry = 0; at < from + width; at += 1) {
        const sum = target[at]! + sign * other[at]! + carry
        target[at] = sum
        carry = Math.floor(sum / 2 ** 32)
      }
  else if (sign === 1) for (let at = 0; at < length; at += 1) target[at]! += other[at]!
  else for (let at = 0; at < length; at += 1) target[at]! -= other[at]!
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

/** Returns the words as little-endian bytes, in new memory. */
export function bytesOfWords(words: Uint32Array): Uint8Array {
  const bytes = new Uint8Array(words.byteLength)
  bytes.set(new Uint8Array(words.buffer, words.byteOffset, words.byteLength))
  if (isBigEndian) swap32(bytes)
  return bytes
}
