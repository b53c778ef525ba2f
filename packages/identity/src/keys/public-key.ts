// Public keys of certificates and certificate requests: it finds the algorithm of a key and
// verifies its signatures.

import { createPublicKey, type KeyObject, verify } from 'node:crypto'
import { rsaExponentMax } from '../limits.ts'
import { compositeAlgorithm, compositeVerifier } from './composite-key.ts'
import type { KeyAlgorithm } from './signing-key.ts'

/** The digest for each algorithm; null if the algorithm includes its own. */
export const keyDigests: Readonly<Record<KeyAlgorithm, string | null>> = {
  ed25519: null,
  'ecdsa-p256': 'sha256',
  'ecdsa-p384': 'sha384',
  'rsa-2048': 'sha256',
  'rsa-3072': 'sha256',
  'rsa-4096': 'sha256',
  'ml-dsa-44': null,
  'ml-dsa-65': null,
  'ml-dsa-87': null,
  'ml-dsa-65-ed25519': null,
  'slh-dsa-sha2-128s': null,
  'slh-dsa-sha2-128f': null,
}

/**
 * Returns undefined for keys outside `keyAlgorithms`, such as other curves or other lengths of RSA.
 */
export function keyAlgorithmOf(key: KeyObject): KeyAlgorithm | undefined {
  const { asymmetricKeyType: type, asymmetricKeyDetails: details } = key
  if (type === 'ed25519') return type
  if (type === 'ml-dsa-44' || type === 'ml-dsa-65' || type === 'ml-dsa-87') return type
  if (type === 'slh-dsa-sha2-128s' || type === 'slh-dsa-sha2-128f') return type
  if (type === 'ec' && details?.namedCurve === 'prime256v1') return 'ecdsa-p256'
  if (type === 'ec' && details?.namedCurve === 'secp384r1') return 'ecdsa-p384'
  const { modulusLength: bits, publicExponent = 0n } = details ?? {}
  // With a longer exponent, each verification would be as slow as a signature.
  if (publicExponent > rsaExponentMax) return undefined
  if (type === 'rsa' && (bits === 2048 || bits === 3072 || bits === 4096)) return `rsa-${bits}`
  return undefined
}

/** A public key that can verify signatures. */
export interface PublicKey {
  readonly algorithm: KeyAlgorithm
  /**
   * Whether the matching private key has made the signature, in the way that its algorithm defines
   * here.
   */
  isSignature(signature: Uint8Array, message: Uint8Array): boolean
}

/**
 * Reads the DER of a SubjectPublicKeyInfo. Returns undefined if it is malformed or has none of
 * `keyAlgorithms`.
 */
export function publicKeyFrom(spki: Uint8Array): PublicKey | undefined {
  const composite = compositeVerifier(spki)
  if (composite !== undefined) return { algorithm: compositeAlgorithm, isSignature: composite }
  const key = importKey(spki)
  const algorithm = key && keyAlgorithmOf(key)
  if (key === undefined || algorithm === undefined) return undefined
  const isSignature = (signature: Uint8Array, message: Uint8Array) =>
    verify(keyDigests[algorithm], message, key, signature)
  return { algorithm, isSignature }
}

function importKey(spki: Uint8Array): KeyObject | undefined {
  try {
    return createPublicKey({ key: Buffer.from(spki), type: 'spki', format: 'der' })
  } catch {
    return undefined
  }
}
