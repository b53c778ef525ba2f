// The NIST curve P-256 with node:crypto: ECDH (NIST SP 800-56A) and ECDSA verification with SHA-256
// (FIPS 186-5), for FIPS mode, certificates and Noise profiles of other software. It uses key
// objects, because the class ECDH of Node.js computes without OpenSSL's providers.
//
// Points are uncompressed (04 ‖ x ‖ y, SEC 1 §2.3.3), and it is checked that they are on the curve.
// No further check is needed, because the order is prime. Signatures are strict DER.

import { compareBytes, hexDecode, inspectCustom, type Random } from '@myelin/base'
import {
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  type KeyObject,
  verify,
} from '#platform'
import { CryptoError, disposedError, requireLength } from '../errors.ts'
import { isFipsMode } from '../fips-mode.ts'
import { p256PublicBytes, p256SecretBytes } from '../limits.ts'
import { redacted, wipe } from '../secrets/secret.ts'
import { encodeSpki } from './key-encoding.ts'

const namedCurve = 'prime256v1'

/** n, the order of the group (SEC 2 §2.4.2). */
const order = hexDecode(
  'ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551',
) as Uint8Array

/** Whether the bytes are an uncompressed point of the curve. */
export function isAcceptableP256(publicKey: Uint8Array): boolean {
  return isUncompressed(publicKey) && importP256(publicKey) !== undefined
}

/** A P-256 key pair. Disposing releases the private key. */
export class P256KeyPair {
  /** 65 bytes. Do not write to it. */
  readonly publicKey: Uint8Array
  #secret: KeyObject | undefined

  private constructor(secret: KeyObject) {
    this.#secret = secret
    this.publicKey = pointOf(createPublicKey(secret))
  }

  /** In FIPS mode the provider generates the key, and `random` is not used. */
  static generate(random: Random): P256KeyPair {
    if (isFipsMode()) return new P256KeyPair(generateKeyPairSync('ec', { namedCurve }).privateKey)
    const secret = new Uint8Array(p256SecretBytes)
    // Almost all 32-byte values are scalars (all but 2^-32), so this ends at once.
    do random.fill(secret)
    while (!isScalar(secret))
    const pair = P256KeyPair.fromSecret(secret)
    wipe(secret)
    return pair
  }

  /** Reads a scalar of 32 bytes from 1 to n - 1. The bytes still belong to the caller. */
  static fromSecret(secret: Uint8Array): P256KeyPair {
    return new P256KeyPair(importP256Secret(secret))
  }

  /**
   * Returns the x-coordinate of the shared point, 32 bytes; undefined if the key is not acceptable.
   */
  agree(peerPublic: Uint8Array): Uint8Array | undefined {
    const privateKey = this.#live()
    const publicKey = isUncompressed(peerPublic) ? importP256(peerPublic) : undefined
    if (publicKey === undefined) return undefined
    const shared = diffieHellman({ privateKey, publicKey })
    return new Uint8Array(shared.buffer, shared.byteOffset, shared.length)
  }

  /** Returns a copy of the private scalar, which the caller wipes. */
  exportSecret(): Uint8Array {
    return new Uint8Array(this.#live().export({ format: 'raw-private' }))
  }

  /** Releases the private key. OpenSSL wipes its memory when the last reference is gone. */
  [Symbol.dispose](): void {
    this.#secret = undefined
  }

  toJSON(): string {
    return redacted
  }

  [inspectCustom](): string {
    return `P256KeyPair ${redacted}`
  }

  #live(): KeyObject {
    if (this.#secret === undefined) throw disposedError('a P-256 key pair')
    return this.#secret
  }
}

/** Verifies ECDSA with SHA-256. `signature` is the DER of SEQUENCE { r, s }. */
export function verifyEcdsaP256(
  publicKey: Uint8Array,
  message: Uint8Array,
  signature: Uint8Array,
): boolean {
  if (!isUncompressed(publicKey)) return false
  try {
    const spki = Buffer.from(encodeSpki('p256', publicKey))
    const key = createPublicKey({ key: spki, format: 'der', type: 'spki' })
    return verify('sha256', message, { key, dsaEncoding: 'der' }, signature)
  } catch {
    return false
  }
}

/** Reads a point in any form of SEC 1. Returns undefined if it is not on the curve. */
export function importP256(point: Uint8Array): KeyObject | undefined {
  try {
    return createPublicKey({
      key: point,
      format: 'raw-public',
      asymmetricKeyType: 'ec',
      namedCurve,
    })
  } catch {
    return undefined
  }
}

export function importP256Secret(secret: Uint8Array): KeyObject {
  requireLength(secret, p256SecretBytes, 'a P-256 secret')
  if (!isScalar(secret)) {
    const message = 'a P-256 secret is zero or not below the order; generate another'
    throw new CryptoError('CRYPTO_KEY_INVALID', message, { kind: 'usage' })
  }
  return createPrivateKey({
    key: secret,
    format: 'raw-private',
    asymmetricKeyType: 'ec',
    namedCurve,
  })
}

export function pointOf(key: KeyObject): Uint8Array {
  return new Uint8Array(key.export({ format: 'raw-public' }))
}

function isUncompressed(point: Uint8Array): boolean {
  return point.length === p256PublicBytes && point[0] === 4
}

function isScalar(secret: Uint8Array): boolean {
  return secret.some((byte) => byte !== 0) && compareBytes(secret, order) < 0
}
