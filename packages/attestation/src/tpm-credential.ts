// Credential activation, on the verifier's side (TPM 2.0 Library, Part 1, §24). It encrypts a secret
// so that only a TPM with both this endorsement key and this attestation key can read it. A quote
// over that secret therefore comes from a TPM that the policy trusts.

import { createCipheriv, createHmac, createPublicKey, publicEncrypt } from 'node:crypto'
import {
  ByteReader,
  ByteWriter,
  concatBytes,
  emptyBytes,
  hexEncode,
  type Random,
  utf8Encode,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { Certificate } from '@myelin/identity/x509'
import { type EvidencePolicy, type EvidenceRefusal, malformed, refuse } from './evidence.ts'
import { verifyChain } from './vendor-chain.ts'

/** What a TPM says about its keys. Nothing in it is trusted. */
export interface Endorsement {
  /** The SPKI of the endorsement key. */
  readonly endorsementKey: Uint8Array
  /** Its certificate and those above it, in DER. */
  readonly certificates: readonly Uint8Array[]
  /** The TPM2B_PUBLIC of the attestation key. */
  readonly attestationKey: Uint8Array
}

/** A challenge that only one TPM can read. */
export interface TpmChallenge {
  readonly ok: true
  /** The encrypted secret, as `tpm2 activatecredential` reads it. */
  readonly credential: Uint8Array
  /** The SPKI of the attestation key. Trust it only for a quote that depends on the secret. */
  readonly key: Uint8Array
}

/** tcg-kp-EKCertificate. */
const endorsementPurpose = '2.23.133.8.1'
/** tcg-at-tpmManufacturer, and the extension with which Google Cloud names the machine of a TPM. */
const manufacturerOid = '2.23.133.2.1'
const googleInstanceOid = '1.3.6.1.4.1.11129.2.1.21'
/** fixedTPM, fixedParent, sensitiveDataOrigin, restricted and sign. */
const attributesNeeded = 0x0005_0032
const decryptAttribute = 0x0002_0000
const sha256Algorithm = Uint8Array.of(0x00, 0x0b)

/**
 * Checks the keys of a TPM, and encrypts a secret of up to 32 bytes for them. The endorsement key
 * must be among the policy's `keys`, or have a certificate below its `roots`.
 */
export function challengeTpm(
  endorsement: Endorsement,
  policy: EvidencePolicy,
  { secret, random }: { readonly secret: Uint8Array; readonly random: Random },
): TpmChallenge | EvidenceRefusal {
  const refusal = verifyEndorsement(endorsement, policy)
  if (refusal !== undefined) return refusal
  const reader = new ByteReader(endorsement.attestationKey)
  const area = reader.bytes16()
  if (!reader.isComplete) return malformed
  const key = restrictedKey(area)
  if (!(key instanceof Uint8Array)) return key
  const ek = createPublicKey({ key: Buffer.from(endorsement.endorsementKey), ...spki })
  if (ek.asymmetricKeyType !== 'rsa' || ek.asymmetricKeyDetails?.modulusLength !== 2048)
    return refuse('evidence_algorithm', 'only endorsement keys of RSA-2048 are supported')
  const name = concatBytes(sha256Algorithm, sha256(area))
  const seed = random.fill(new Uint8Array(32))
  const label = utf8Encode('IDENTITY\0')
  const sealed = publicEncrypt({ key: ek, oaepHash: 'sha256', oaepLabel: label }, seed)
  const cipher = createCipheriv('aes-128-cfb', kdfA(seed, 'STORAGE', name, 16), new Uint8Array(16))
  const hidden = concatBytes(cipher.update(sized(secret)), cipher.final())
  const tag = hmac(kdfA(seed, 'INTEGRITY', emptyBytes, 32), concatBytes(hidden, name))
  // tpm2-tools put a magic number and a version in front.
  const file = new ByteWriter(512).u32(0xbadcc0de).u32(1)
  const credential = file
    .bytes16(concatBytes(sized(tag), hidden))
    .bytes16(sealed)
    .view()
  return { ok: true, credential, key }
}

const spki = { type: 'spki', format: 'der' } as const

function verifyEndorsement(
  { endorsementKey, certificates }: Endorsement,
  policy: EvidencePolicy,
): EvidenceRefusal | undefined {
  const shown = hexEncode(endorsementKey)
  if (policy.keys?.some((one) => hexEncode(one) === shown)) return undefined
  if (policy.roots === undefined) return refuse('evidence_key', 'it is another TPM')
  if (certificates.length === 0)
    return refuse('evidence_incomplete', 'the certificate of its endorsement key is missing')
  const chain = verifyChain(certificates, 'tpm', policy)
  if (!chain.ok) return chain
  if (hexEncode(chain.leaf.publicKey) !== shown)
    return refuse('evidence_chain', 'the certificate is for another endorsement key')
  // Any other key below that root may be in software, where it opens every credential.
  return isForEndorsement(chain.leaf)
    ? undefined
    : refuse('evidence_chain', 'the certificate is not that of an endorsement key')
}

/** The extended key usage is optional. Without it, the key must only decrypt, and belong to a TPM. */
function isForEndorsement(certificate: Certificate): boolean {
  const { extendedKeyUsage, keyUsage, subjectAltNames = [], extensions } = certificate
  if (extendedKeyUsage !== undefined) return extendedKeyUsage.includes(endorsementPurpose)
  const namesMaker = subjectAltNames.some(
    (name) =>
      name.kind === 'directory' && name.value.attributes.some(({ oid }) => oid === manufacturerOid),
  )
  return keyUsage?.join() === 'keyEncipherment' && (namesMaker || extensions.has(googleInstanceOid))
}

/** Returns the SPKI in a TPMT_PUBLIC, if that key cannot leave its TPM or sign a forged quote. */
function restrictedKey(area: Uint8Array): Uint8Array | EvidenceRefusal {
  const reader = new ByteReader(area)
  const kind = hexEncode(reader.take(4))
  const attributes = reader.u32()
  reader.bytes16() // authPolicy
  // ECC with names by SHA-256; then no cipher, ECDSA with SHA-256, P-256 and no KDF.
  if (kind + hexEncode(reader.take(10)) !== '0023000b00100018000b00030010')
    return refuse('evidence_algorithm', 'the attestation key is not ECDSA with P-256 and SHA-256')
  const coordinate = () => Buffer.from(reader.bytes16(32)).toString('base64url')
  const jwk = { kty: 'EC', crv: 'P-256', x: coordinate(), y: coordinate() }
  if (!reader.isComplete) return malformed
  if ((attributes & (attributesNeeded | decryptAttribute)) !== attributesNeeded)
    return refuse('evidence_key', 'the attestation key may leave its TPM, or sign anything')
  try {
    return new Uint8Array(createPublicKey({ key: jwk, format: 'jwk' }).export(spki))
  } catch {
    return malformed
  }
}

/** KDFa of Part 1, for at most one block. */
function kdfA(seed: Uint8Array, label: string, context: Uint8Array, bytes: number): Uint8Array {
  const input = new ByteWriter(64).u32(1).put(utf8Encode(`${label}\0`))
  return hmac(
    seed,
    input
      .put(context)
      .u32(8 * bytes)
      .view(),
  ).subarray(0, bytes)
}

function hmac(key: Uint8Array, data: Uint8Array): Uint8Array {
  return createHmac('sha256', key).update(data).digest()
}

function sized(bytes: Uint8Array): Uint8Array {
  return new ByteWriter(64).bytes16(bytes).view()
}
