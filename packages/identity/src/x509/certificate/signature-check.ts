// The public keys of certificates. OpenSSL reads each key once, and the algorithm policy decides
// whether it is accepted.

import { constants, createPublicKey, type KeyObject, verify } from 'node:crypto'
import { concatBytes, err, ok, RecentMap, type Result } from '@myelin/base'
import { decodeSpki, verifyEd25519 } from '@myelin/crypto'
import { DerReader, derTags } from '../../der/der-reader.ts'
import { compositeAlgorithm, compositeVerifier, type Verify } from '../../keys/composite-key.ts'
import { issuedCertificatesMax, publicKeysMax, rsaBitsMax, rsaExponentMax } from '../../limits.ts'
import { VerifiedRecords } from '../../verified-records.ts'
import type { AlgorithmPolicy } from './algorithm-policy.ts'
import type { Certificate } from './certificate.ts'
import { fixedKinds, type SignatureScheme, signatureSchemeOf } from './signature-algorithm.ts'
import { type PublicKeyInfo, readPublicKey, type SignedObject } from './signed-object.ts'

export type PublicKeyFault =
  /** The algorithm, curve or form of the key is not supported. */
  | 'key_unsupported'
  /** The algorithm policy requires a stronger key. */
  | 'key_too_weak'

/** Why a signature was not accepted. */
export type SignatureFault =
  | PublicKeyFault
  | 'signature_algorithm_unsupported'
  /** The algorithm policy requires a stronger digest. */
  | 'signature_too_weak'
  /** The signature was not made by this key over these bytes. */
  | 'signature_invalid'

interface KnownKey {
  /** A function for a hybrid key, which OpenSSL cannot read. */
  readonly key: KeyObject | Verify
  /** The same as in `SignatureScheme`. Keys of the kind `rsa-pss` have no other scheme. */
  readonly kind: string
  /**
   * The size of the modulus or the curve's field in bits; infinite for algorithms with a fixed
   * size.
   */
  readonly bits: number
}

const curveBits = new Map<string, number>([
  ['secp224r1', 224],
  ['prime256v1', 256],
  ['secp384r1', 384],
  ['secp521r1', 521],
])

const isFixed: ReadonlySet<string> = new Set(fixedKinds)

/** Reading a key takes longer than using it, and the same issuers come again and again. */
const keys = new RecentMap<string, KnownKey>(publicKeysMax)

/** Whether the key may occur in a path. */
export function checkPublicKey(
  { publicKey }: Pick<PublicKeyInfo, 'publicKey'>,
  policy: AlgorithmPolicy,
): Result<KnownKey, PublicKeyFault> {
  const known = keyOf(publicKey)
  if (known === undefined) return err('key_unsupported')
  const isRsa = known.kind.startsWith('rsa')
  // Careful generators create no modulus with leading zero bits (CA/B baseline requirements
  // §6.1.5).
  const isStrong = isRsa
    ? known.bits >= policy.rsaBitsMin && known.bits % 8 === 0
    : known.bits >= policy.curveBitsMin
  return isStrong ? ok(known) : err('key_too_weak')
}

/** Returns undefined if the key has signed the object. */
export function checkSignature(
  object: SignedObject,
  signer: Pick<PublicKeyInfo, 'publicKey'>,
  policy: AlgorithmPolicy,
): SignatureFault | undefined {
  const verification = verificationOf(object, signer, policy)
  if (!verification.ok) return verification.fault
  return verification.value() ? undefined : 'signature_invalid'
}

/**
 * A verified signature stays valid. The same authorities come with each chain below them, and all
 * open sessions are checked again after each new revocation list.
 */
const issued = new VerifiedRecords(issuedCertificatesMax)

/** Does the same as `checkSignature` for a certificate. */
export function checkIssued(
  certificate: Certificate,
  issuer: Certificate,
  policy: AlgorithmPolicy,
): SignatureFault | undefined {
  const verification = verificationOf(certificate, issuer, policy)
  if (!verification.ok) return verification.fault
  const pair = concatBytes(issuer.publicKey, certificate.encoded)
  return issued.check(pair, verification.value) ? undefined : 'signature_invalid'
}

/** Returns the remaining check, after the algorithm and the key were accepted and match. */
function verificationOf(
  { tbs, signatureAlgorithm, signature }: SignedObject,
  signer: Pick<PublicKeyInfo, 'publicKey'>,
  policy: AlgorithmPolicy,
): Result<() => boolean, SignatureFault> {
  const scheme = signatureSchemeOf(signatureAlgorithm)
  if (scheme === undefined) return err('signature_algorithm_unsupported')
  if ('digest' in scheme && !policy.digests.includes(scheme.digest))
    return err('signature_too_weak')
  const known = checkPublicKey(signer, policy)
  if (!known.ok) return known
  const { key, kind } = known.value
  const isRightKey = kind === scheme.kind || (kind === 'rsa' && scheme.kind === 'rsa-pss')
  if (!isRightKey) return err('signature_invalid')
  return ok(() => verifyWith(scheme, key, { tbs, signature, signer: signer.publicKey }))
}

interface Claim {
  readonly tbs: Uint8Array
  readonly signature: Uint8Array
  readonly signer: Uint8Array
}

function verifyWith(scheme: SignatureScheme, key: KnownKey['key'], claim: Claim): boolean {
  const { tbs, signature } = claim
  if (typeof key === 'function') return key(signature, tbs)
  if (scheme.kind === 'ed25519') {
    // This uses the same rules for Ed25519 as the rest of Myelin.
    const raw = decodeSpki('ed25519', claim.signer)
    return raw !== undefined && verifyEd25519(raw, tbs, signature)
  }
  try {
    if (!('digest' in scheme)) return verify(null, tbs, key, signature)
    if (scheme.kind !== 'rsa-pss') return verify(scheme.digest, tbs, key, signature)
    const padding = constants.RSA_PKCS1_PSS_PADDING
    const options = { key, padding, saltLength: scheme.saltBytes }
    return verify(scheme.digest, tbs, options, signature)
  } catch {
    // OpenSSL throws if the digest or salt does not fit the key.
    return false
  }
}

function keyOf(publicKey: Uint8Array): KnownKey | undefined {
  const { buffer, byteOffset, length } = publicKey
  const name = Buffer.from(buffer, byteOffset, length).toString('latin1')
  const known = keys.get(name) ?? readKey(publicKey)
  if (known !== undefined) keys.set(name, known)
  return known
}

function readKey(publicKey: Uint8Array): KnownKey | undefined {
  const composite = compositeVerifier(publicKey)
  if (composite !== undefined)
    return { key: composite, kind: compositeAlgorithm, bits: Number.POSITIVE_INFINITY }
  let key: KeyObject
  try {
    key = createPublicKey({ key: Buffer.from(publicKey), format: 'der', type: 'spki' })
  } catch {
    return undefined
  }
  const { asymmetricKeyType: type = '', asymmetricKeyDetails: details } = key
  if (isFixed.has(type)) return { key, kind: type, bits: Number.POSITIVE_INFINITY }
  if (type === 'rsa' || type === 'rsa-pss') {
    // The sender of a chain chooses its keys, and these two numbers determine how long verification
    // takes.
    const { modulusLength: bits = 0, publicExponent = 0n } = details ?? {}
    const isQuick = bits <= rsaBitsMax && publicExponent <= rsaExponentMax
    return isQuick ? { key, kind: type, bits } : undefined
  }
  // Only named curves are accepted, because explicit parameters can describe a curve with a
  // trapdoor (RFC 5480 §2.1.1).
  const isNamed = readPublicKey(new DerReader(publicKey)).keyAlgorithm.parameters[0] === derTags.oid
  const bits = isNamed ? curveBits.get(details?.namedCurve ?? '') : undefined
  return type === 'ec' && bits !== undefined ? { key, kind: 'ecdsa', bits } : undefined
}
