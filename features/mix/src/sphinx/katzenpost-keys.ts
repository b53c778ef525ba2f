// The keys that the sender of a Katzenpost packet and one node on its way share, all from one X25519 secret, and
// the ciphers that they are for.

import { utf8Encode } from '@myelin/base'
import { hkdfExpand, refuseInFipsMode, wipe, X25519KeyPair } from '@myelin/crypto'
import { ctr } from '@noble/ciphers/aes.js'
import { chacha20orig } from '@noble/ciphers/chacha.js'

const info = utf8Encode('katzenpost-kdf-v0-hkdf-sha256')

export interface NodeKeys {
  readonly mac: Uint8Array
  readonly stream: Uint8Array
  /** The nonce of the stream and of the payload. */
  readonly nonce: Uint8Array
  readonly payload: Uint8Array
  /** A private key: multiplying the packet's public key by it gives that of the next node. */
  readonly blinding: Uint8Array
}

/** Wipes the secret. */
export function nodeKeys(secret: Uint8Array): NodeKeys {
  refuseInFipsMode('Sphinx')
  const derived = hkdfExpand('sha256', secret, info, 160)
  wipe(secret)
  const seed = derived.subarray(128)
  return {
    mac: derived.subarray(0, 32),
    stream: derived.subarray(32, 64),
    nonce: derived.subarray(64, 80),
    payload: derived.subarray(80, 128),
    blinding: chacha20orig(seed, new Uint8Array(8), new Uint8Array(32)),
  }
}

/** Returns undefined for a key of low order. */
export function blinded(publicKey: Uint8Array, { blinding }: NodeKeys): Uint8Array | undefined {
  using pair = X25519KeyPair.fromSecret(blinding)
  return pair.agree(publicKey)
}

/** Encrypts and decrypts in the same way. */
export function streamed({ stream, nonce }: NodeKeys, bytes: Uint8Array): Uint8Array {
  refuseInFipsMode('Sphinx')
  return ctr(stream, nonce).encrypt(bytes)
}
