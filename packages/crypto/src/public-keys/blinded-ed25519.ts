// Ed25519 keys that are blinded with a factor (rend-spec-v3 appendix A): who knows the factor computes the new
// public key from the old one, and only the owner of the private key can sign with it.
//
//   A' = h·A      a' = h·a mod ℓ      prefix' = SHA-512("Derive temporary signing key hash input" · prefix)[0..32]
//
// OpenSSL multiplies no points of Ed25519, so this uses @noble/curves. It has a subpath of its own, because few
// programs need it.

import { concatBytes, utf8Encode } from '@myelin/base'
import { refuseInFipsMode } from '../fips-mode.ts'
import { sha512 } from '../hashes/kdf.ts'
import { wipe } from '../secrets/secret.ts'
import { clamp, Fn, hashToScalar, Point, scalarOf } from './edwards-scalars.ts'

const prefixLabel = utf8Encode('Derive temporary signing key hash input')
const keyBytes = 32
const algorithm = 'the blinding of Ed25519 keys'

/** Returns the blinded form of a public key. `factor` has 32 bytes, which are clamped as in RFC 8032. */
export function blindPublicKey(publicKey: Uint8Array, factor: Uint8Array): Uint8Array {
  refuseInFipsMode(algorithm)
  return Point.fromBytes(publicKey)
    .multiply(scalarOf(clamp(factor)))
    .toBytes()
}

/** Returns the blinded form of an expanded private key: scalar(32) · prefix(32), as RFC 8032 §5.1.5 makes it. */
export function blindPrivateKey(expanded: Uint8Array, factor: Uint8Array): Uint8Array {
  refuseInFipsMode(algorithm)
  const scalar = Fn.mul(scalarOf(expanded.subarray(0, keyBytes)), scalarOf(clamp(factor)))
  const prefix = sha512(concatBytes(prefixLabel, expanded.subarray(keyBytes)))
  return concatBytes(Fn.toBytes(scalar), prefix.subarray(0, keyBytes))
}

/** False for a key with a part of small order, which blinding would change or remove, and for a wrong one. */
export function isOfPrimeOrder(publicKey: Uint8Array): boolean {
  refuseInFipsMode(algorithm)
  try {
    return Point.fromBytes(publicKey).isTorsionFree()
  } catch {
    return false
  }
}

/** Signs with a blinded key. Disposing wipes it. */
export class BlindedKey implements Disposable {
  readonly publicKey: Uint8Array
  readonly #secret: Uint8Array

  /** `secret` is an expanded private key, and belongs to this object from then on. */
  constructor(secret: Uint8Array) {
    refuseInFipsMode(algorithm)
    this.#secret = secret
    this.publicKey = Point.BASE.multiply(scalarOf(secret.subarray(0, keyBytes))).toBytes()
  }

  /** Blinds the key with this seed, which still belongs to the caller. */
  static fromSeed(seed: Uint8Array, factor: Uint8Array): BlindedKey {
    const expanded = new Uint8Array(sha512(seed))
    expanded.set(clamp(expanded.subarray(0, keyBytes)))
    const blinded = blindPrivateKey(expanded, factor)
    wipe(expanded)
    return new BlindedKey(blinded)
  }

  /** Returns an Ed25519 signature (RFC 8032 §5.1.6). */
  sign(message: Uint8Array): Uint8Array {
    const nonce = hashToScalar(this.#secret.subarray(keyBytes), message)
    const point = Point.BASE.multiply(nonce).toBytes()
    const challenge = hashToScalar(point, this.publicKey, message)
    const secret = scalarOf(this.#secret.subarray(0, keyBytes))
    return concatBytes(point, Fn.toBytes(Fn.add(nonce, Fn.mul(challenge, secret))))
  }

  [Symbol.dispose](): void {
    wipe(this.#secret)
  }
}
