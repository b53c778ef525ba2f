// The finish names the initiator and may hold a token, so it is encrypted once more, for the
// responder's ML-KEM key. The key depends on the handshake hash, so it cannot be relayed.

import { concatBytes, emptyBytes, utf8Encode } from '@myelin/base'
import { aead, hkdf, type MlKem768KeyPair, type MlKem768PublicKey, wipe } from '@myelin/crypto'
import type { SealedFinish } from '../handshake/proof-parts.ts'

export const ciphertextBytes = 1_088
const label = utf8Encode('myelin post-quantum finish')
/** Each key encrypts once. */
const nonce = new Uint8Array(12)

export function sealFinish(
  kemKey: MlKem768PublicKey,
  finish: Uint8Array,
  acceptHash: Uint8Array,
): SealedFinish {
  const { ciphertext, sharedSecret: secret } = kemKey.encapsulate()
  const key = hkdf('sha256', secret, acceptHash, label, 32)
  const bytes = concatBytes(ciphertext, aead('aes-256-gcm').seal(key, nonce, finish, emptyBytes))
  wipe(key)
  return { bytes, secret }
}

export function openFinish(
  kem: MlKem768KeyPair,
  sealed: Uint8Array,
  acceptHash: Uint8Array,
): SealedFinish | undefined {
  const secret = kem.decapsulate(sealed.subarray(0, ciphertextBytes))
  if (secret === undefined) return undefined
  const key = hkdf('sha256', secret, acceptHash, label, 32)
  const bytes = aead('aes-256-gcm').open(key, nonce, sealed.subarray(ciphertextBytes), emptyBytes)
  wipe(key)
  if (bytes !== undefined) return { bytes, secret }
  wipe(secret)
  return undefined
}
