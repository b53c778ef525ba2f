// X-Wing (draft-connolly-cfrg-xwing-kem-09) combines the key encapsulations ML-KEM-768 and X25519.
// It is secure as long as either of the two is. Keys and ciphertexts consist of ML-KEM's part
// followed by that of X25519.
//
// The combiner does not hash ML-KEM's ciphertext and public key, because ML-KEM binds its secret to
// them itself (§6). As with ML-KEM, a forged ciphertext results in a secret that no one else has.

import { concatBytes, hexDecode, inspectCustom, type Random } from '@myelin/base'
import { hash } from '#platform'
import { requireLength } from '../errors.ts'
import { refuseInFipsMode } from '../fips-mode.ts'
import {
  mlKem768CiphertextBytes,
  mlKem768PublicBytes,
  mlKem768SeedBytes,
  x25519Bytes,
  xWingCiphertextBytes,
  xWingPublicBytes,
  xWingSeedBytes,
} from '../limits.ts'
import { redacted, wipe } from '../secrets/secret.ts'
import { type Encapsulation, encapsulateMlKem768, MlKem768KeyPair } from './mlkem.ts'
import { X25519KeyPair } from './x25519.ts'

/** §5.3: `\./` over `/^\`. */
const label = hexDecode('5c2e2f2f5e5c') as Uint8Array

/** An X-Wing key pair. Disposing releases the private key. */
export class XWingKeyPair {
  /** 1,216 bytes. Do not write to it. */
  readonly publicKey: Uint8Array
  readonly #kem: MlKem768KeyPair
  readonly #curve: X25519KeyPair

  private constructor(kem: MlKem768KeyPair, curve: X25519KeyPair) {
    this.#kem = kem
    this.#curve = curve
    this.publicKey = concatBytes(kem.publicKey, curve.publicKey)
  }

  /** Reads the 32 bytes that are the whole private key (§5.2). They still belong to the caller. */
  static fromSeed(seed: Uint8Array): XWingKeyPair {
    const expanded = expandSeed(seed)
    try {
      const kem = MlKem768KeyPair.fromSeed(expanded.subarray(0, mlKem768SeedBytes))
      return new XWingKeyPair(kem, X25519KeyPair.fromSecret(expanded.subarray(mlKem768SeedBytes)))
    } finally {
      wipe(expanded)
    }
  }

  /**
   * The X25519 part, which belongs to this pair. Hash its secrets with a label of your own, and
   * never show them.
   */
  get curve(): X25519KeyPair {
    return this.#curve
  }

  /**
   * Returns the 32-byte shared secret, which the caller wipes; undefined if the ciphertext is
   * malformed.
   */
  decapsulate(ciphertext: Uint8Array): Uint8Array | undefined {
    if (ciphertext.length !== xWingCiphertextBytes) return undefined
    const ephemeral = ciphertext.subarray(mlKem768CiphertextBytes)
    const curveSecret = this.#curve.agree(ephemeral)
    const kemSecret = this.#kem.decapsulate(ciphertext.subarray(0, mlKem768CiphertextBytes))
    if (curveSecret === undefined || kemSecret === undefined) return undefined
    return combine(kemSecret, curveSecret, ephemeral, this.#curve.publicKey)
  }

  [Symbol.dispose](): void {
    this.#kem[Symbol.dispose]()
    this.#curve[Symbol.dispose]()
  }

  toJSON(): string {
    return redacted
  }

  [inspectCustom](): string {
    return `XWingKeyPair ${redacted}`
  }
}

/** Creates a secret for the owner of `publicKey`. Returns undefined if the key is not valid. */
export function encapsulateXWing(publicKey: Uint8Array, random: Random): Encapsulation | undefined {
  refuseInFipsMode('X-Wing')
  if (publicKey.length !== xWingPublicBytes) return undefined
  const curvePublic = publicKey.subarray(mlKem768PublicBytes)
  using ephemeral = X25519KeyPair.generate(random)
  const curveSecret = ephemeral.agree(curvePublic)
  const kem = encapsulateMlKem768(publicKey.subarray(0, mlKem768PublicBytes))
  if (curveSecret === undefined || kem === undefined) return undefined
  return {
    ciphertext: concatBytes(kem.ciphertext, ephemeral.publicKey),
    sharedSecret: combine(kem.sharedSecret, curveSecret, ephemeral.publicKey, curvePublic),
  }
}

/** §5.2: the seed of ML-KEM and the secret of X25519, which the caller wipes. */
export function expandSeed(seed: Uint8Array): Uint8Array {
  refuseInFipsMode('X-Wing')
  requireLength(seed, xWingSeedBytes, 'an X-Wing seed')
  const outputLength = mlKem768SeedBytes + x25519Bytes
  return hash('shake256', seed, { outputEncoding: 'buffer', outputLength })
}

/** §5.3. Wipes the two secrets. */
export function combine(
  kemSecret: Uint8Array,
  curveSecret: Uint8Array,
  curveCiphertext: Uint8Array,
  curvePublic: Uint8Array,
): Uint8Array {
  const input = concatBytes(kemSecret, curveSecret, curveCiphertext, curvePublic, label)
  const secret = hash('sha3-256', input, 'buffer')
  for (const bytes of [kemSecret, curveSecret, input]) wipe(bytes)
  return new Uint8Array(secret.buffer, secret.byteOffset, secret.length)
}
