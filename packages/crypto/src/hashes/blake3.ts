// BLAKE3 (github.com/BLAKE3-team/BLAKE3-specs): hash, keyed hash and key derivation. OpenSSL does
// not have it, so this uses the JavaScript of @noble/hashes, which is tested with the official
// vectors.

import { utf8Encode } from '@myelin/base'
import { blake3 as nobleBlake3 } from '@noble/hashes/blake3.js'
import { CryptoError, requireLength } from '../errors.ts'
import { refuseInFipsMode } from '../fips-mode.ts'
import { blake3OutputBytesMax } from '../limits.ts'

/** Returns the hash of `data`, with 32 bytes by default. */
export function blake3(data: Uint8Array, length = 32): Uint8Array {
  checkUse(length)
  return nobleBlake3(data, { dkLen: length })
}

/** Returns a MAC, or the output of a PRF, with a key of 32 bytes. */
export function blake3Keyed(key: Uint8Array, data: Uint8Array, length = 32): Uint8Array {
  requireLength(key, 32, 'a BLAKE3 key')
  checkUse(length)
  return nobleBlake3(data, { key, dkLen: length })
}

/**
 * Derives a key from key material. `context` is a fixed, globally unique text of the application,
 * never user input: `"myelin 2026-11 session resumption"`.
 */
export function blake3DeriveKey(context: string, material: Uint8Array, length = 32): Uint8Array {
  checkUse(length)
  return nobleBlake3(material, { context: utf8Encode(context), dkLen: length })
}

function checkUse(length: number): void {
  refuseInFipsMode('BLAKE3')
  if (Number.isSafeInteger(length) && length > 0 && length <= blake3OutputBytesMax) return
  const message = `a BLAKE3 output cannot have ${length} bytes; use 1 to ${blake3OutputBytesMax}`
  throw new CryptoError('CRYPTO_LENGTH', message, { kind: 'usage' })
}
