// Ed25519 signatures (RFC 8032 §5.1) with node:crypto.
//
// All agents have to accept the same signatures, so the rules are fixed: the cofactorless equation
// of RFC 8032 §5.1.7 with s below the group order, canonical encodings of A and R, and neither A
// nor R of low order. This is `verify_strict` of ed25519-dalek: RFC 8032, without keys for which
// one signature fits many messages. A or R may have a low-order component in addition to their main
// one, if the equation is true without the cofactor.

import { hexDecode, inspectCustom, type Random } from '@myelin/base'
import { threadCalls } from '@myelin/base/thread-calls'
import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
  verify,
} from '#platform'
import { disposedError, requireLength } from '../errors.ts'
import { isFipsMode } from '../fips-mode.ts'
import {
  ed25519PublicBytes,
  ed25519SeedBytes,
  ed25519SignatureBytes,
  publicKeyCacheEntriesMax,
} from '../limits.ts'
import { redacted, wipe } from '../secrets/secret.ts'
import { importKey, PublicKeyCache } from './public-key-cache.ts'

/**
 * The y-coordinates of the eight low-order points without the sign bit. Points with either sign are
 * refused.
 */
const lowOrderPoints: readonly Uint8Array[] = [
  `00${'00'.repeat(31)}`, // order 4
  `01${'00'.repeat(31)}`, // order 1
  `ec${'ff'.repeat(30)}7f`, // order 2
  '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05', // order 8
  'c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a', // order 8
].map((hex) => hexDecode(hex) as Uint8Array)

const cache = new PublicKeyCache('ed25519', publicKeyCacheEntriesMax)

/** An Ed25519 key pair. Disposing releases the private key. */
export class Ed25519KeyPair {
  /** 32 bytes. Do not write to it. */
  readonly publicKey: Uint8Array
  #secret: KeyObject | undefined

  private constructor(secret: KeyObject, publicKey: Uint8Array) {
    this.#secret = secret
    this.publicKey = publicKey
  }

  /** In FIPS mode the provider generates the key, and `random` is not used. */
  static generate(random: Random): Ed25519KeyPair {
    if (isFipsMode()) return Ed25519KeyPair.#of(generateKeyPairSync('ed25519').privateKey)
    const seed = random.fill(new Uint8Array(ed25519SeedBytes))
    const pair = Ed25519KeyPair.fromSeed(seed)
    wipe(seed)
    return pair
  }

  /** Reads the 32-byte private key of RFC 8032 §5.1.5. The bytes still belong to the caller. */
  static fromSeed(seed: Uint8Array): Ed25519KeyPair {
    requireLength(seed, ed25519SeedBytes, 'an Ed25519 seed')
    const key = createPrivateKey({ key: seed, format: 'raw-private', asymmetricKeyType: 'ed25519' })
    return Ed25519KeyPair.#of(key)
  }

  static #of(key: KeyObject): Ed25519KeyPair {
    const publicKey = new Uint8Array(createPublicKey(key).export({ format: 'raw-public' }))
    return new Ed25519KeyPair(key, publicKey)
  }

  /** Returns the 64-byte signature, which is deterministic. */
  sign(message: Uint8Array): Uint8Array {
    const signature = sign(null, message, this.#live())
    return new Uint8Array(signature.buffer, signature.byteOffset, signature.length)
  }

  /** Returns a copy of the seed, which the caller wipes. */
  exportSeed(): Uint8Array {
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
    return `Ed25519KeyPair ${redacted}`
  }

  #live(): KeyObject {
    if (this.#secret === undefined) throw disposedError('an Ed25519 key pair')
    return this.#secret
  }
}

/**
 * Returns false for everything that is not a signature by that key. The file's header has the exact
 * rules.
 */
export function verifyEd25519(
  publicKey: Uint8Array,
  message: Uint8Array,
  signature: Uint8Array,
): boolean {
  const key = keyFor(publicKey, signature)
  return key !== undefined && verify(null, message, key, signature)
}

/** Does the same without keeping the imported key, for one that may never be needed again. */
export function verifyEd25519Once(
  publicKey: Uint8Array,
  message: Uint8Array,
  signature: Uint8Array,
): boolean {
  const key = isWellFormed(publicKey, signature) ? importKey('ed25519', publicKey) : undefined
  return key !== undefined && verify(null, message, key, signature)
}

/**
 * Does the same in another thread. This one is free after a twentieth of the time, but the answer
 * comes later. Do not change the arguments until then.
 */
export function verifyEd25519Apart(
  publicKey: Uint8Array,
  message: Uint8Array,
  signature: Uint8Array,
): Promise<boolean> {
  const key = keyFor(publicKey, signature)
  if (key === undefined) return Promise.resolve(false)
  const { promise, resolve } = Promise.withResolvers<boolean>()
  verify(null, message, key, signature, (error, isGenuine) => {
    threadCalls.pending -= 1
    resolve(!error && isGenuine)
  })
  threadCalls.pending += 1
  return promise
}

/** Returns undefined if no signature of this form by this key can be valid. */
function keyFor(publicKey: Uint8Array, signature: Uint8Array): KeyObject | undefined {
  return isWellFormed(publicKey, signature) ? cache.get(publicKey) : undefined
}

function isWellFormed(publicKey: Uint8Array, signature: Uint8Array): boolean {
  if (!isAcceptableEd25519(publicKey) || signature.length !== ed25519SignatureBytes) return false
  return isAcceptableEd25519(signature.subarray(0, ed25519PublicBytes))
}

/**
 * Whether 32 bytes can be a public key: a canonical y (RFC 8032 §5.1.3) that is not of low order.
 * Only verification shows whether the point is on the curve.
 */
export function isAcceptableEd25519(point: Uint8Array): boolean {
  if (point.length !== ed25519PublicBytes || !isBelowP(point)) return false
  return !lowOrderPoints.some((low) => isSameY(point, low))
}

/** Whether y < p = 2^255 - 19, without the sign bit. */
function isBelowP(point: Uint8Array): boolean {
  if (((point[31] as number) & 0x7f) !== 0x7f) return true
  for (let i = 30; i > 0; i -= 1) if (point[i] !== 0xff) return true
  return (point[0] as number) < 0xed
}

function isSameY(point: Uint8Array, y: Uint8Array): boolean {
  for (let i = 0; i < ed25519PublicBytes - 1; i += 1) if (point[i] !== y[i]) return false
  return ((point[31] as number) & 0x7f) === y[31]
}
