// A cipher for whole payloads (LIONESS; Anderson and Biham, 1996): changing any bit of the input changes
// the whole output at random, so a payload that was marked on its way is destroyed, not recognised.
//
// Everything works in place: new memory for each step would cost as much as the ciphers.

import { addChaCha20, sha256 } from '@myelin/crypto'

/** A key for each of four rounds. */
export const blockKeyBytes = 128
const leftBytes = 32
/** The keystream begins anew after so many bytes. */
const pieceBytes = 4096
const hashBlockBytes = 64
const [innerPad, outerPad] = [0x36, 0x5c]
const nonce = new Uint8Array(12)
const [sealing, opening] = [
  [0, 1, 2, 3],
  [3, 2, 1, 0],
] as const

/** Temporary memory, which holds no key between two calls. */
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
    nonce[0] = at / pieceBytes
    addChaCha20(key, nonce, bytes.length > pieceBytes ? bytes.subarray(at, at + pieceBytes) : bytes)
  }
  return bytes
}

/** HMAC-SHA-256 (RFC 2104) with a key of 32 bytes. Two hashes take a third of the time of `hmac`. */
export function authenticate(key: Uint8Array, bytes: Uint8Array): Uint8Array {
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
