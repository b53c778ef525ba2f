// ML-DSA signatures (FIPS 204) with node:crypto. It signs with ML-DSA-87 and verifies ML-DSA-44,
// ML-DSA-65 and ML-DSA-87.
//
// This is pure ML-DSA with an optional context of up to 255 bytes. OpenSSL signs with random input
// (§3.4), so two signatures of the same message differ, and a computing fault or leak during one
// reveals nothing about the key. Only the 32-byte seed is stored, never the expanded private key.

import { emptyBytes, inspectCustom, type Random } from '@myelin/base'
import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
  verify,
} from '#platform'
import { CryptoError, disposedError, requireLength } from '../errors.ts'
import { isFipsMode } from '../fips-mode.ts'
import {
  mlDsa44PublicBytes,
  mlDsa44SignatureBytes,
  mlDsa65PublicBytes,
  mlDsa65SignatureBytes,
  mlDsa87PublicBytes,
  mlDsa87SignatureBytes,
  mlDsaContextBytesMax,
  mlDsaSeedBytes,
  postQuantumKeyCacheEntriesMax,
} from '../limits.ts'
import { redacted, wipe } from '../secrets/secret.ts'
import { PublicKeyCache } from './public-key-cache.ts'

const cache44 = /* @__PURE__ */ new PublicKeyCache('ml-dsa-44', postQuantumKeyCacheEntriesMax)
const cache65 = /* @__PURE__ */ new PublicKeyCache('ml-dsa-65', postQuantumKeyCacheEntriesMax)
const cache87 = /* @__PURE__ */ new PublicKeyCache('ml-dsa-87', postQuantumKeyCacheEntriesMax)

/** An ML-DSA-87 key pair. Disposing releases the private key. */
export class MlDsa87KeyPair {
  /** 2,592 bytes. Do not write to it. */
  readonly publicKey: Uint8Array
  #secret: KeyObject | undefined

  private constructor(secret: KeyObject) {
    this.#secret = secret
    this.publicKey = new Uint8Array(createPublicKey(secret).export({ format: 'raw-public' }))
  }

  /** In FIPS mode the provider generates the key, and `random` is not used. */
  static generate(random: Random): MlDsa87KeyPair {
    if (isFipsMode()) return new MlDsa87KeyPair(generateKeyPairSync('ml-dsa-87').privateKey)
    const seed = random.fill(new Uint8Array(mlDsaSeedBytes))
    const pair = MlDsa87KeyPair.fromSeed(seed)
    wipe(seed)
    return pair
  }

  /** Reads the 32-byte seed ξ of FIPS 204 §5.1. The bytes still belong to the caller. */
  static fromSeed(seed: Uint8Array): MlDsa87KeyPair {
    requireLength(seed, mlDsaSeedBytes, 'an ML-DSA-87 seed')
    return new MlDsa87KeyPair(
      createPrivateKey({ key: seed, format: 'raw-seed', asymmetricKeyType: 'ml-dsa-87' }),
    )
  }

  /**
   * Returns the 4,627-byte signature. The verifier needs the same `context` (at most 255 bytes).
   */
  sign(message: Uint8Array, context: Uint8Array = emptyBytes): Uint8Array {
    if (this.#secret === undefined) throw disposedError('an ML-DSA-87 key pair')
    if (context.length > mlDsaContextBytesMax) {
      const text = `the context has ${context.length} bytes; use at most ${mlDsaContextBytesMax}`
      throw new CryptoError('CRYPTO_LENGTH', text, { kind: 'usage' })
    }
    const signature = sign(null, message, { key: this.#secret, context })
    return new Uint8Array(signature.buffer, signature.byteOffset, signature.length)
  }

  /** Returns a copy of the seed, which the caller wipes. */
  exportSeed(): Uint8Array {
    if (this.#secret === undefined) throw disposedError('an ML-DSA-87 key pair')
    return new Uint8Array(this.#secret.export({ format: 'raw-seed' }))
  }

  /** Releases the private key. OpenSSL wipes its memory when the last reference is gone. */
  [Symbol.dispose](): void {
    this.#secret = undefined
  }

  toJSON(): string {
    return redacted
  }

  [inspectCustom](): string {
    return `MlDsa87KeyPair ${redacted}`
  }
}

/** Returns false unless it is a signature of `message` with `context` by that key. */
export function verifyMlDsa87(
  publicKey: Uint8Array,
  message: Uint8Array,
  signature: Uint8Array,
  context: Uint8Array = emptyBytes,
): boolean {
  if (publicKey.length !== mlDsa87PublicBytes) return false
  if (signature.length !== mlDsa87SignatureBytes) return false
  return verifyWith(cache87.get(publicKey), message, signature, context)
}

/** Does the same for ML-DSA-65. */
export function verifyMlDsa65(
  publicKey: Uint8Array,
  message: Uint8Array,
  signature: Uint8Array,
  context: Uint8Array = emptyBytes,
): boolean {
  if (publicKey.length !== mlDsa65PublicBytes) return false
  if (signature.length !== mlDsa65SignatureBytes) return false
  return verifyWith(cache65.get(publicKey), message, signature, context)
}

/** Does the same for ML-DSA-44. */
export function verifyMlDsa44(
  publicKey: Uint8Array,
  message: Uint8Array,
  signature: Uint8Array,
  context: Uint8Array = emptyBytes,
): boolean {
  if (publicKey.length !== mlDsa44PublicBytes) return false
  if (signature.length !== mlDsa44SignatureBytes) return false
  return verifyWith(cache44.get(publicKey), message, signature, context)
}

function verifyWith(
  key: KeyObject | undefined,
  message: Uint8Array,
  signature: Uint8Array,
  context: Uint8Array,
): boolean {
  if (key === undefined || context.length > mlDsaContextBytesMax) return false
  return verify(null, message, { key, context }, signature)
}
