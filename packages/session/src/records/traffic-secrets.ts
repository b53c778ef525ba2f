// The keys of records. Each direction has a secret that only moves forward (as in RFC 8446 §7.2):
//
//   secret_0   = HKDF-Expand(noise key, "myelin traffic" ‖ version ‖ suite ‖ compression)
//   secret_n+1 = HKDF-Expand(secret_n, "myelin key update")
//   key, iv    = HKDF-Expand(secret_n, "myelin key" / "myelin iv")
//   short key  = HKDF-Expand(secret_n, "myelin short key"), where short records have a cipher of their own
//
// So a leaked key does not decrypt anything that was encrypted before it, and nothing that was
// agreed can be exchanged. A suite with a scheme puts its own function in the place of HKDF-Expand.

import { concatBytes, utf8Encode } from '@myelin/base'
import { type CipherState, hkdfExpand, secretArray, wipe } from '@myelin/crypto'
import {
  type Agreement,
  compressionNumbers,
  type RecordScheme,
  suiteNumberOf,
} from '../negotiation.ts'
import { mixExporter } from './exporter.ts'

export interface TrafficSecrets {
  readonly send: Uint8Array
  readonly receive: Uint8Array
  /** For secrets of other protocols (exporter.ts). It is the same on both sides. */
  readonly exporter: Uint8Array
}

export const secretBytes = 32
export const keyBytes = 32
export const ivBytes = 12

const trafficLabel = utf8Encode('myelin traffic')
const updateLabel = utf8Encode('myelin key update')
const keyLabel = utf8Encode('myelin key')
const shortKeyLabel = utf8Encode('myelin short key')
const ivLabel = utf8Encode('myelin iv')

const hkdf: RecordScheme['expand'] = (secret, label, bytes) =>
  hkdfExpand('sha256', secret, label, bytes)

/** Derives the first secrets of both directions, and wipes the split's own keys. */
export function trafficSecrets(
  split: { readonly send: CipherState; readonly receive: CipherState },
  agreement: Agreement,
): TrafficSecrets {
  const numbers = [
    agreement.version,
    suiteNumberOf(agreement),
    compressionNumbers[agreement.compression],
  ]
  const info = concatBytes(trafficLabel, Uint8Array.from(numbers))
  const exporter = secretArray(secretBytes)
  const derive = (cipher: CipherState) => {
    const key = cipher.exportKey()
    const secret = (agreement.scheme?.expand ?? hkdf)(key, info, secretBytes)
    mixExporter(exporter, key)
    wipe(key)
    cipher[Symbol.dispose]()
    return secret
  }
  return { send: derive(split.send), receive: derive(split.receive), exporter }
}

export function nextSecret(secret: Uint8Array, expand = hkdf): Uint8Array {
  return expand(secret, updateLabel, secretBytes)
}

export function recordKey(secret: Uint8Array, expand = hkdf): Uint8Array {
  return expand(secret, keyLabel, keyBytes)
}

/** Returns the key for short records in a suite with two ciphers. */
export function shortRecordKey(secret: Uint8Array): Uint8Array {
  return hkdfExpand('sha256', secret, shortKeyLabel, keyBytes)
}

export function recordIv(secret: Uint8Array, expand = hkdf): Uint8Array {
  return expand(secret, ivLabel, ivBytes)
}

/**
 * Writes the nonce of a record or datagram (RFC 8446 §5.3): the IV, which is in `source` at
 * `offset`, xor the counter as 12 big-endian bytes. A double counts exactly far beyond any key
 * update.
 */
export function writeNonce(
  nonce: Uint8Array,
  source: Uint8Array,
  offset: number,
  counter: number,
): void {
  for (let i = 0; i < ivBytes; i += 1) nonce[i] = source[offset + i] as number
  let rest = counter
  for (let i = ivBytes - 1; rest > 0; i -= 1) {
    nonce[i] = (nonce[i] as number) ^ (rest % 256)
    rest = Math.floor(rest / 256)
  }
}
