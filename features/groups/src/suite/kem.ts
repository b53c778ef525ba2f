// Key encapsulation for HPKE: DHKEM over X25519, X448 and the NIST curves (RFC 9180 §4.1), and
// X-Wing, which combines ML-KEM-768 and X25519 so that an attacker has to break both
// (draft-connolly-cfrg-xwing-kem).
//
// Keys are bytes. `decapsulate` returns undefined for an invalid ciphertext.

import { concatBytes, emptyBytes, hexDecode, type Random, utf8Encode } from '@myelin/base'
import { encapsulateXWing, hpkeExpand, hpkeExtract, wipe, XWingKeyPair } from '@myelin/crypto'
import {
  compareBytes,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  hash as hashOnce,
  type KeyObject,
} from '#platform'
import { hashBytes, kdfOf, type SuiteHash } from './hashes.ts'

export interface RawKeyPair {
  readonly publicKey: Uint8Array
  /** The owner has to wipe it. */
  readonly privateKey: Uint8Array
}

export interface Kem {
  /** RFC 9180 §7.1. */
  readonly id: number
  readonly privateKeyBytes: number
  publicKeyOf(privateKey: Uint8Array): Uint8Array
  /** Returns the same pair for the same secret input (RFC 9180 §7.1.3). */
  deriveKeyPair(input: Uint8Array): RawKeyPair
  /** Returns undefined if the bytes are not a valid public key. */
  encapsulate(
    publicKey: Uint8Array,
    random: Random,
  ): { encapsulated: Uint8Array; secret: Uint8Array } | undefined
  decapsulate(encapsulated: Uint8Array, privateKey: Uint8Array): Uint8Array | undefined
}

interface Curve {
  readonly id: number
  readonly type: 'x25519' | 'x448' | 'ec'
  readonly namedCurve?: string
  readonly hash: SuiteHash
  readonly privateKeyBytes: number
  /**
   * For NIST curves: the group's order, and the relevant bits of the first byte (RFC 9180 §7.1.3).
   */
  readonly order?: Uint8Array
  readonly firstByteMask?: number
}

export const dhKemX25519: Kem = dhKem({
  id: 0x0020,
  type: 'x25519',
  hash: 'sha256',
  privateKeyBytes: 32,
})

export const dhKemX448: Kem = dhKem({
  id: 0x0021,
  type: 'x448',
  hash: 'sha512',
  privateKeyBytes: 56,
})

export const dhKemP256: Kem = dhKem({
  id: 0x0010,
  type: 'ec',
  namedCurve: 'P-256',
  hash: 'sha256',
  privateKeyBytes: 32,
  order: hex('ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551'),
})

export const dhKemP384: Kem = dhKem({
  id: 0x0011,
  type: 'ec',
  namedCurve: 'P-384',
  hash: 'sha384',
  privateKeyBytes: 48,
  order: hex(
    'ffffffffffffffffffffffffffffffffffffffffffffffffc7634d81f4372ddf581a0db248b0a77aecec196accc52973',
  ),
})

export const dhKemP521: Kem = dhKem({
  id: 0x0012,
  type: 'ec',
  namedCurve: 'P-521',
  hash: 'sha512',
  privateKeyBytes: 66,
  order: hex(
    `01ff${'ff'.repeat(31)}fa51868783bf2f966b7fcc0148f709a5d03bb5c9b8899c47aebb6fb71e91386409`,
  ),
  firstByteMask: 0x01,
})

function dhKem(curve: Curve): Kem {
  const suite = concatBytes(utf8Encode('KEM'), Uint8Array.of(curve.id >> 8, curve.id & 0xff))
  const { type, namedCurve, hash, privateKeyBytes } = curve
  const kdf = kdfOf(hash)
  const kind =
    namedCurve === undefined ? { asymmetricKeyType: type } : { asymmetricKeyType: type, namedCurve }

  const secretKey = (key: Uint8Array): KeyObject =>
    createPrivateKey({ key, format: 'raw-private', ...kind } as never)
  const publicKeyIn = (key: KeyObject): Uint8Array =>
    new Uint8Array(createPublicKey(key).export({ format: 'raw-public' } as never) as never)
  const publicKeyOf = (privateKey: Uint8Array) => publicKeyIn(secretKey(privateKey))
  /** RFC 9180 §4.1; undefined for a point that is not on the curve or has a low order. */
  const agree = (privateKey: KeyObject, theirs: Uint8Array, context: Uint8Array) => {
    let shared: Uint8Array
    try {
      const publicKey = createPublicKey({ key: theirs, format: 'raw-public', ...kind } as never)
      shared = diffieHellman({ privateKey, publicKey })
    } catch {
      return undefined
    }
    const prk = hpkeExtract(suite, emptyBytes, 'eae_prk', shared, kdf)
    const secret = hpkeExpand(suite, prk, 'shared_secret', {
      info: context,
      length: hashBytes[hash],
      kdf,
    })
    wipe(shared)
    wipe(prk)
    return secret
  }
  const derivePrivateKey = (input: Uint8Array): Uint8Array => {
    const prk = hpkeExtract(suite, emptyBytes, 'dkp_prk', input, kdf)
    if (curve.order === undefined)
      return hpkeExpand(suite, prk, 'sk', { info: emptyBytes, length: privateKeyBytes, kdf })
    for (let counter = 0; ; counter += 1) {
      const label = Uint8Array.of(counter)
      const candidate = hpkeExpand(suite, prk, 'candidate', {
        info: label,
        length: privateKeyBytes,
        kdf,
      })
      candidate[0] = (candidate[0] as number) & (curve.firstByteMask ?? 0xff)
      if (isScalar(candidate, curve.order)) return candidate
    }
  }
  const deriveKeyPair = (input: Uint8Array): RawKeyPair => {
    const privateKey = derivePrivateKey(input)
    return { privateKey, publicKey: publicKeyOf(privateKey) }
  }
  return {
    id: curve.id,
    privateKeyBytes,
    publicKeyOf,
    deriveKeyPair,
    encapsulate(publicKey, random) {
      const seed = random.fill(new Uint8Array(privateKeyBytes))
      const scalar = derivePrivateKey(seed)
      const ephemeral = secretKey(scalar)
      wipe(seed)
      wipe(scalar)
      const encapsulated = publicKeyIn(ephemeral)
      const secret = agree(ephemeral, publicKey, concatBytes(encapsulated, publicKey))
      return secret && { encapsulated, secret }
    },
    decapsulate(encapsulated, privateKey) {
      const key = secretKey(privateKey)
      return agree(key, encapsulated, concatBytes(encapsulated, publicKeyIn(key)))
    },
  }
}

/** The private key is a seed of 32 bytes. */
export const xWing: Kem = {
  id: 0x647a,
  privateKeyBytes: 32,
  publicKeyOf(privateKey) {
    using keys = XWingKeyPair.fromSeed(privateKey)
    return keys.publicKey
  },
  deriveKeyPair(input) {
    const seed = hashOnce('shake256', input, { outputEncoding: 'buffer', outputLength: 32 })
    const privateKey = new Uint8Array(seed)
    return { privateKey, publicKey: this.publicKeyOf(privateKey) }
  },
  encapsulate(publicKey, random) {
    const made = encapsulateXWing(publicKey, random)
    return made && { encapsulated: made.ciphertext, secret: made.sharedSecret }
  },
  decapsulate(encapsulated, privateKey) {
    using keys = XWingKeyPair.fromSeed(privateKey)
    return keys.decapsulate(encapsulated)
  },
}

/** Whether 0 < scalar < order. Both are big-endian and have the same length. */
function isScalar(scalar: Uint8Array, order: Uint8Array): boolean {
  if (scalar.every((byte) => byte === 0)) return false
  return compareBytes(scalar, order) < 0
}

function hex(text: string): Uint8Array {
  return hexDecode(text) as Uint8Array
}
