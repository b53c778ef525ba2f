// The curve of Lightning, secp256k1 (SEC 2 §2.4.1), with the two things that its onions do with it. Public keys
// have 33 bytes.

import { refuseInFipsMode, sha256 } from '@myelin/crypto'
import { secp256k1 } from '@noble/curves/secp256k1.js'

const { Point } = secp256k1

/** The public key, multiplied by a number of 32 bytes. Returns undefined if either is not acceptable. */
export function scaled(publicKey: Uint8Array, factor: Uint8Array): Uint8Array | undefined {
  refuseInFipsMode('secp256k1')
  try {
    return Point.fromBytes(publicKey).multiply(Point.Fn.fromBytes(factor)).toBytes()
  } catch {
    return undefined
  }
}

/** The product of two private keys, or of one and a factor, modulo the order of the curve. */
export function product(a: Uint8Array, b: Uint8Array): Uint8Array {
  refuseInFipsMode('secp256k1')
  const { Fn } = Point
  return Fn.toBytes(Fn.mul(Fn.fromBytes(a), Fn.fromBytes(b)))
}

export function publicKeyOf(secret: Uint8Array): Uint8Array {
  refuseInFipsMode('secp256k1')
  return secp256k1.getPublicKey(secret)
}

/** What the owner of one key and those who know its public key and own the other can compute. */
export function sharedSecret(secret: Uint8Array, publicKey: Uint8Array): Uint8Array | undefined {
  const point = scaled(publicKey, secret)
  return point && sha256(point)
}
