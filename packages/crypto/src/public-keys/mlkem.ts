// ML-KEM-768 key encapsulation (FIPS 203) with node:crypto.
//
// A forged ciphertext of the right length does not cause an error, but results in a secret that no
// one else has (§6.3). A handshake notices this at its next authentication tag. Public keys with a
// coefficient of q or more are refused when they are imported (§7.2). OpenSSL generates the 32
// random bytes for encapsulation itself and does not accept them from the caller.

import { concatBytes, hexDecode, inspectCustom, type Random } from '@myelin/base'
import {
  createPrivateKey,
  createPublicKey,
  decapsulate,
  encapsulate,
  generateKeyPairSync,
  type KeyObject,
} from '#platform'
import { disposedError, requireLength } from '../errors.ts'
import { isFipsMode } from '../fips-mode.ts'
import {
  mlKem768CiphertextBytes,
  mlKem768DecapsulationKeyBytes,
  mlKem768PublicBytes,
  mlKem768SeedBytes,
} from '../limits.ts'
import { redacted, wipe } from '../secrets/secret.ts'

/** The result of an encapsulation. */
export interface Encapsulation {
  /** 1,088 bytes, for the owner of the public key. */
  readonly ciphertext: Uint8Array
  /** 32 bytes, which the caller wipes. */
  readonly sharedSecret: Uint8Array
}

/** RFC 9935 §6: PKCS #8 with the expanded key, up to its 2,400 bytes. */
const expandedKeyPrefix = hexDecode(
  '30820978020100300b060960864801650304040204820964' + '04820960',
) as Uint8Array

/**
 * The same with only the seed, up to its 64 bytes. OpenSSL reads this in half the time that the
 * bare seed takes.
 */
export const seedKeyPrefix: Uint8Array = hexDecode(
  '3054020100300b0609608648016503040402' + '0442' + '8040',
) as Uint8Array

/** A public key for encapsulation. */
export class MlKem768PublicKey {
  readonly #key: KeyObject

  private constructor(key: KeyObject) {
    this.#key = key
  }

  /** Returns undefined unless the bytes are a valid encapsulation key (FIPS 203 §7.2). */
  static fromBytes(publicKey: Uint8Array): MlKem768PublicKey | undefined {
    if (publicKey.length !== mlKem768PublicBytes) return undefined
    try {
      return new MlKem768PublicKey(
        createPublicKey({
          key: publicKey,
          format: 'raw-public',
          asymmetricKeyType: 'ml-kem-768',
        }),
      )
    } catch {
      return undefined
    }
  }

  encapsulate(): Encapsulation {
    const { ciphertext, sharedKey } = encapsulate(this.#key)
    return { ciphertext: plain(ciphertext), sharedSecret: plain(sharedKey) }
  }
}

/** An ML-KEM-768 key pair. Disposing releases the private key. */
export class MlKem768KeyPair {
  /** 1,184 bytes. Do not write to it. */
  readonly publicKey: Uint8Array
  #secret: KeyObject | undefined

  private constructor(secret: KeyObject) {
    this.#secret = secret
    this.publicKey = new Uint8Array(createPublicKey(secret).export({ format: 'raw-public' }))
  }

  /** In FIPS mode the provider generates the key, and `random` is not used. */
  static generate(random: Random): MlKem768KeyPair {
    if (isFipsMode()) return new MlKem768KeyPair(generateKeyPairSync('ml-kem-768').privateKey)
    const seed = random.fill(new Uint8Array(mlKem768SeedBytes))
    const pair = MlKem768KeyPair.fromSeed(seed)
    wipe(seed)
    return pair
  }

  /** Reads d ‖ z, 64 bytes (FIPS 203 §7.1). The bytes still belong to the caller. */
  static fromSeed(seed: Uint8Array): MlKem768KeyPair {
    requireLength(seed, mlKem768SeedBytes, 'an ML-KEM-768 seed')
    const der = concatBytes(seedKeyPrefix, seed) as Buffer
    try {
      return new MlKem768KeyPair(createPrivateKey({ key: der, format: 'der', type: 'pkcs8' }))
    } finally {
      wipe(der)
    }
  }

  /**
   * Reads an expanded decapsulation key of 2,400 bytes. Returns undefined if its parts do not match
   * (§7.3).
   */
  static fromDecapsulationKey(expanded: Uint8Array): MlKem768KeyPair | undefined {
    if (expanded.length !== mlKem768DecapsulationKeyBytes) return undefined
    const der = concatBytes(expandedKeyPrefix, expanded) as Buffer
    try {
      return new MlKem768KeyPair(createPrivateKey({ key: der, format: 'der', type: 'pkcs8' }))
    } catch {
      return undefined
    } finally {
      wipe(der)
    }
  }

  /**
   * Returns the 32-byte shared secret, which the caller wipes; undefined if the ciphertext has the
   * wrong length.
   */
  decapsulate(ciphertext: Uint8Array): Uint8Array | undefined {
    if (this.#secret === undefined) throw disposedError('an ML-KEM-768 key pair')
    if (ciphertext.length !== mlKem768CiphertextBytes) return undefined
    return plain(decapsulate(this.#secret, ciphertext))
  }

  /** Releases the private key. OpenSSL wipes its memory when the last reference is gone. */
  [Symbol.dispose](): void {
    this.#secret = undefined
  }

  toJSON(): string {
    return redacted
  }

  [inspectCustom](): string {
    return `MlKem768KeyPair ${redacted}`
  }
}

/** Creates a secret for the owner of `publicKey`. Returns undefined if the key is not valid. */
export function encapsulateMlKem768(publicKey: Uint8Array): Encapsulation | undefined {
  return MlKem768PublicKey.fromBytes(publicKey)?.encapsulate()
}

function plain(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length)
}
