// The names of key algorithms in PKCS#11, and the conversion of its signatures and public keys to
// the forms of X.509.

import { createHash, createPublicKey } from 'node:crypto'
import { concatBytes, hexDecode, hexEncode } from '@myelin/base'
import type { KeyAlgorithm } from '@myelin/identity'
import { der } from '@myelin/identity/x509'
import type { Template } from './cryptoki.ts'

// PKCS #11 3.0 §A, pkcs11t.h.
export const ck = {
  class: 0x0,
  token: 0x1,
  private: 0x2,
  label: 0x3,
  keyType: 0x100,
  id: 0x102,
  sensitive: 0x103,
  sign: 0x108,
  verify: 0x10a,
  modulus: 0x120,
  modulusBits: 0x121,
  publicExponent: 0x122,
  extractable: 0x162,
  ecParams: 0x180,
  ecPoint: 0x181,
  publicKeyClass: 2,
  privateKeyClass: 3,
} as const

export type TokenAlgorithm = Exclude<KeyAlgorithm, `${string}-dsa-${string}`>

interface KeyKind {
  /** CK_KEY_TYPE. */
  readonly type: number
  readonly generate: number
  readonly sign: number
  /**
   * The parameters of the public key. The second form is for modules that only know the curve by
   * its OID.
   */
  readonly parameters: readonly Template[]
  /** Returns what the token signs for a message. */
  readonly input: (message: Uint8Array) => Uint8Array
  readonly signatureBytesMax: number
  /** Converts the token's signature to the form of X.509. */
  readonly encode: (signature: Uint8Array) => Uint8Array
}

const hex = (text: string) => hexDecode(text) as Uint8Array
const p256 = hex('06082a8648ce3d030107')
const p384 = hex('06052b81040022')
/** PrintableString "edwards25519" (PKCS #11 3.0 §2.3.10) and the OID of RFC 8410. */
const edwards = [hex('130c656477617264733235353139'), hex('06032b6570')] as const

function hash(name: string, message: Uint8Array): Uint8Array {
  return new Uint8Array(createHash(name).update(message).digest())
}

/** A token returns r ‖ s, while X.509 needs SEQUENCE { r, s } (RFC 3279 §2.2.3). */
export function ecdsaSignature(raw: Uint8Array): Uint8Array {
  const half = raw.length / 2
  return der.sequence(der.integer(raw.subarray(0, half)), der.integer(raw.subarray(half)))
}

function ecdsa(curve: Uint8Array, digest: string, coordinateBytes: number): KeyKind {
  return {
    type: 0x3,
    generate: 0x1040,
    sign: 0x1041,
    parameters: [[[ck.ecParams, curve]]],
    input: (message) => hash(digest, message),
    signatureBytesMax: 2 * coordinateBytes,
    encode: ecdsaSignature,
  }
}

/**
 * RFC 8017 §9.2: DigestInfo for SHA-256. CKM_RSA_PKCS adds the padding, so the token only gets the
 * hash, whatever the length of the message.
 */
const sha256Info = hex('3031300d060960864801650304020105000420')

function rsa(bits: number): KeyKind {
  return {
    type: 0x0,
    generate: 0x0,
    sign: 0x1,
    parameters: [
      [
        [ck.modulusBits, bits],
        [ck.publicExponent, Uint8Array.of(1, 0, 1)],
      ],
    ],
    input: (message) => concatBytes(sha256Info, hash('sha256', message)),
    signatureBytesMax: bits / 8,
    encode: (signature) => signature,
  }
}

export const keyKinds: Readonly<Record<TokenAlgorithm, KeyKind>> = {
  ed25519: {
    type: 0x40,
    generate: 0x1055,
    sign: 0x1057,
    parameters: edwards.map((curve) => [[ck.ecParams, curve]]),
    input: (message) => message,
    signatureBytesMax: 64,
    encode: (signature) => signature,
  },
  'ecdsa-p256': ecdsa(p256, 'sha256', 32),
  'ecdsa-p384': ecdsa(p384, 'sha384', 48),
  'rsa-2048': rsa(2048),
  'rsa-3072': rsa(3072),
  'rsa-4096': rsa(4096),
}

export const tokenAlgorithms = Object.keys(keyKinds) as TokenAlgorithm[]

export function isTokenAlgorithm(algorithm: string): algorithm is TokenAlgorithm {
  return Object.hasOwn(keyKinds, algorithm)
}

export interface PublicAttributes {
  readonly keyType: number
  attribute(type: number): Uint8Array | undefined
}

export interface DescribedKey {
  readonly algorithm: TokenAlgorithm
  /** The SPKI in DER. */
  readonly publicKey: Uint8Array
}

/** Returns undefined for an unsupported key, or if its public part is malformed. */
export function describeKey(key: PublicAttributes): DescribedKey | undefined {
  const spki = key.keyType === 0 ? rsaKey(key) : pointKey(key)
  if (spki === undefined) return undefined
  try {
    // OpenSSL refuses a point that is not on its curve.
    const checked = createPublicKey({ key: Buffer.from(spki), type: 'spki', format: 'der' })
    const algorithm = key.keyType === 0 ? `rsa-${bitsOf(checked)}` : curveOf(key)
    if (algorithm === undefined || !isTokenAlgorithm(algorithm)) return undefined
    return { algorithm, publicKey: new Uint8Array(checked.export({ type: 'spki', format: 'der' })) }
  } catch {
    return undefined
  }
}

function bitsOf(key: ReturnType<typeof createPublicKey>): number | undefined {
  return key.asymmetricKeyDetails?.modulusLength
}

function curveOf(key: PublicAttributes): TokenAlgorithm | undefined {
  const parameters = hexEncode(key.attribute(ck.ecParams) ?? new Uint8Array(0))
  return tokenAlgorithms.find(
    (algorithm) =>
      keyKinds[algorithm].type === key.keyType &&
      keyKinds[algorithm].parameters.some((template) =>
        template.some(
          ([, value]) => value instanceof Uint8Array && hexEncode(value) === parameters,
        ),
      ),
  )
}

function rsaKey(key: PublicAttributes): Uint8Array | undefined {
  const modulus = key.attribute(ck.modulus)
  const exponent = key.attribute(ck.publicExponent)
  if (modulus === undefined || exponent === undefined) return undefined
  const algorithm = der.sequence(der.oid('1.2.840.113549.1.1.1'), der.null())
  const numbers = der.sequence(der.integer(modulus), der.integer(exponent))
  return der.sequence(algorithm, der.bitString(numbers))
}

function pointKey(key: PublicAttributes): Uint8Array | undefined {
  const algorithm = curveOf(key)
  const wrapped = key.attribute(ck.ecPoint)
  if (algorithm === undefined || wrapped === undefined) return undefined
  const point = bareLengths[algorithm] === wrapped.length ? wrapped : unwrap(wrapped)
  if (algorithm === 'ed25519')
    return der.sequence(der.sequence(der.oid('1.3.101.112')), der.bitString(point))
  const curve = key.attribute(ck.ecParams) as Uint8Array
  const parameters = der.sequence(der.oid('1.2.840.10045.2.1'), curve)
  return der.sequence(parameters, der.bitString(point))
}

/** Some modules return the point itself, although the standard requires an OCTET STRING. */
const bareLengths: Readonly<Partial<Record<TokenAlgorithm, number>>> = {
  ed25519: 32,
  'ecdsa-p256': 65,
  'ecdsa-p384': 97,
}

/** All points are shorter than 128 bytes, so the length has one byte. */
function unwrap(octetString: Uint8Array): Uint8Array {
  return octetString[0] === 0x04 && octetString[1] === octetString.length - 2
    ? octetString.subarray(2)
    : octetString
}
