// A cipher for whole payloads (LIONESS; Anderson and Biham, 1996): changing any bit of the input changes
// the whole output at random, so a payload that was marked on its way is destroyed, not recognised.
//
// Everything works in place: new memory for each step would cost as much as the ciphers.

import { chacha20Poly1305, hmac, sha256 } from '@myelin/crypto'

/** A key for each of four rounds. */
export const blockKeyBytes = 128
const leftBytes = 32
/** Shorter pieces are encrypted in WebAssembly, which takes half of the time. */
const pieceBytes = 4096
const tagBytes = 16
const hashBlockBytes = 64
const [innerPad, outerPad] = [0x36, 0x5c]
const nonce = new Uint8Array(12)
const noData = new Uint8Array(0)
const [sealing, opening] = [
  [0, 1, 2, 3],
  [3, 2, 1, 0],
] as const

/** Temporary memory, which holds no key between two calls. */
const piece = new Uint8Array(pieceBytes + tagBytes)
const streamKey = new Uint8Array(leftBytes)
const padded = new Uint8Array(hashBlockBytes)

/** `bytes` has more than 32 bytes. */
export function sealBlock(key: Uint8Array, bytes: Uint8Array): void {
  run(key, bytes, sealing)
}

export function openBlock(key: Uint8Array, sealed: Uint8Array): void {
  run(key, sealed, opening)
}

/**
 * ChaCha20, which encrypts and decrypts in the same way. The key is used for nothing else. The number of each piece
 * is its nonce. Returns `bytes`.
 */
export function crypt(key: Uint8Array, bytes: Uint8Array): Uint8Array {
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    const part = bytes.subarray(at, at + pieceBytes)
    nonce[0] = at / pieceBytes
    chacha20Poly1305.sealInto(key, nonce, part, noData, piece, 0)
    const done = piece.subarray(0, part.length)
    part.set(done)
    done.fill(0)
  }
  return bytes
}

/** HMAC-SHA-256 (RFC 2104) with a key of 32 bytes. Up to a piece, two hashes take a third of the time of `hmac`. */
export function authenticate(key: Uint8Array, bytes: Uint8Array): Uint8Array {
  if (hashBlockBytes + bytes.length > pieceBytes) return hmac('sha256', key, bytes)
  const inner = sha256(paddedWith(key, innerPad), bytes)
  const outer = sha256(paddedWith(key, outerPad), inner)
  padded.fill(0)
  return outer
}

function run(key: Uint8Array, bytes: Uint8Array, order: readonly number[]): void {
  const right = bytes.subarray(leftBytes)
  for (const round of order) {
    const roundKey = key.subarray(leftBytes * round, leftBytes * (round + 1))
    if (round % 2 === 1) addLeft(bytes, authenticate(roundKey, right))
    else {
      streamKey.set(roundKey)
      addLeft(streamKey, bytes)
      crypt(streamKey, right)
    }
  }
  streamKey.fill(0)
}

function addLeft(target: Uint8Array, added: Uint8Array): void {
  for (let i = 0; i < leftBytes; i += 1) target[i] = (target[i] as number) ^ (added[i] as number)
}

function paddedWith(key: Uint8Array, pad: number): Uint8Array {
  addLeft(padded.fill(pad), key)
  return padded
}
