// Kinds of certificates as data: lifetimes, purposes, and whether they belong to authorities.
// Certificates of agents are valid for a day, so a revoked one soon expires anyway.

import type { CapabilityMask } from '../../capabilities.ts'
import {
  attestationOid,
  keyPurposeOids,
  type MyelinOids,
  myelinOids,
  ocspOids,
} from '../../der/oids.ts'
import { IdentityError } from '../../errors.ts'
import { publicKeyFrom } from '../../keys/public-key.ts'
import type { SigningKey } from '../../keys/signing-key.ts'
import { encodeCapabilities } from '../certificate/capability-extension.ts'
import type { KeyUsage, NameConstraints } from '../certificate/certificate-extensions.ts'
import type { GeneralName } from '../certificate/general-name.ts'
import { keyIdOf } from '../certificate/key-id.ts'
import { encodeCertificate } from './certificate-encoder.ts'
import { type AuthorityAccess, extension } from './extension-encoder.ts'
import { encodeName, type NameFields } from './name-encoder.ts'

const hourMs = 3_600_000
const dayMs = 24 * hourMs
const yearMs = 365 * dayMs

interface Profile {
  readonly isAuthority: boolean
  readonly lifetimeMs: number
  readonly purposes: readonly ('serverAuth' | 'clientAuth' | 'networkAuth' | 'ocspSigning')[]
}

/**
 * Agents are clients and servers to each other. `networkAuth` is added to these, because TLS
 * refuses it on its own.
 */
const agentPurposes = ['clientAuth', 'serverAuth', 'networkAuth'] as const

/** The certificate profiles, by name. */
export const certificateProfiles = {
  /** A root authority, which signs itself and the authorities below it. Keep it offline. */
  root: { isAuthority: true, lifetimeMs: 10 * yearMs, purposes: [] },
  /** An authority that signs leaves, or further authorities if its path length allows it. */
  intermediate: { isAuthority: true, lifetimeMs: 5 * yearMs, purposes: [] },
  /** An agent that renews its certificate by itself. */
  agent: { isAuthority: false, lifetimeMs: dayMs, purposes: agentPurposes },
  /** The same with exactly one SPIFFE id. */
  spiffe: { isAuthority: false, lifetimeMs: dayMs, purposes: agentPurposes },
  /** An agent that cannot renew often. Its peers have to check the CRL or ask by OCSP. */
  client: { isAuthority: false, lifetimeMs: yearMs, purposes: agentPurposes },
  /** A TLS server that is not an agent. */
  server: { isAuthority: false, lifetimeMs: 90 * dayMs, purposes: ['serverAuth'] },
  /**
   * Answers OCSP requests for its issuer. Its own revocation is not checked, so it is short-lived
   * (RFC 6960 §4.2.2.2.1).
   */
  responder: { isAuthority: false, lifetimeMs: 7 * dayMs, purposes: ['ocspSigning'] },
} as const satisfies Readonly<Record<string, Profile>>

/** The name of a certificate profile. */
export type CertificateProfileName = keyof typeof certificateProfiles

/** The signer of a certificate. If it is left out, the certificate signs itself. */
export interface CertificateIssuer {
  /** The DER of its name, exactly as in its own certificate. */
  readonly subject: Uint8Array
  readonly key: SigningKey
  /** Its subject key identifier, if another tool has chosen it. */
  readonly keyId?: Uint8Array | undefined
}

/** The content of a new certificate. */
export interface CertificateParts {
  readonly profile: CertificateProfileName
  readonly subject: NameFields
  readonly altNames?: readonly GeneralName[]
  /** The DER of SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array
  readonly serialNumber: Uint8Array
  /** When the certificate becomes valid, as Unix time in ms. */
  readonly notBeforeMs: number
  /** When the certificate expires, as Unix time in ms. */
  readonly notAfterMs: number
  /**
   * The capabilities of a leaf, or the limit for all certificates below an authority. Without it
   * there is no extension and no right.
   */
  readonly capabilities?: CapabilityMask | undefined
  /** The result of `encodeAgentBinding`, for agents whose certificate has a different key. */
  readonly agentBinding?: Uint8Array | undefined
  /** The content of the extension `attestationOid`. */
  readonly attestation?: Uint8Array | undefined
  /** For authorities: how many further authorities may be between them and a leaf. */
  readonly pathLength?: number | undefined
  readonly nameConstraints?: NameConstraints | undefined
  /** The addresses of the issuer's CRL, OCSP responder and certificate. */
  readonly crlUrls?: readonly string[]
  readonly access?: AuthorityAccess
  readonly oids?: MyelinOids
}

/**
 * Returns the DER of a certificate with this profile. Throws `IDENTITY_CERTIFICATE` for names that
 * cannot be encoded.
 */
export function makeCertificate(
  parts: CertificateParts,
  issuer: CertificateIssuer,
): Promise<Uint8Array> {
  checkNames(parts)
  const { serialNumber, publicKey, notBeforeMs, notAfterMs } = parts
  return encodeCertificate(
    {
      serialNumber,
      publicKey,
      notBeforeMs,
      notAfterMs,
      issuer: issuer.subject,
      subject: encodeName(parts.subject),
      extensions: [...ownExtensions(parts), ...issuerExtensions(parts, issuer)],
    },
    issuer.key,
  )
}

/** The extensions about the certificate's holder. */
function ownExtensions(parts: CertificateParts): Uint8Array[] {
  const { profile, subject, altNames = [], publicKey, capabilities, agentBinding } = parts
  const { isAuthority, purposes }: Profile = certificateProfiles[profile]
  const oids = parts.oids ?? myelinOids()
  const purposeOids = { ...keyPurposeOids, networkAuth: oids.networkAuth }
  const isSubjectEmpty = Object.values(subject).every((value) => value === undefined)
  const extensions = [
    isAuthority ? extension.authority(parts.pathLength) : extension.noAuthority(),
    extension.keyUsage(keyUsagesOf(isAuthority, publicKey)),
    extension.subjectKeyId(keyIdOf(publicKey)),
  ]
  if (purposes.length > 0)
    extensions.push(extension.extendedKeyUsage(purposes.map((purpose) => purposeOids[purpose])))
  if (altNames.length > 0) extensions.push(extension.subjectAltNames(altNames, { isSubjectEmpty }))
  if (parts.nameConstraints !== undefined)
    extensions.push(extension.nameConstraints(parts.nameConstraints))
  // Neither is critical, because OpenSSL refuses chains with unknown critical extensions.
  if (capabilities !== undefined)
    extensions.push(extension.of(oids.capabilities, encodeCapabilities(capabilities)))
  if (agentBinding !== undefined) extensions.push(extension.of(oids.agentBinding, agentBinding))
  if (parts.attestation !== undefined)
    extensions.push(extension.of(attestationOid, parts.attestation))
  return extensions
}

/** The extensions about the issuer and its services. */
function issuerExtensions(
  parts: CertificateParts,
  { key, keyId }: CertificateIssuer,
): Uint8Array[] {
  const { crlUrls = [], access = {}, profile } = parts
  const extensions = [extension.authorityKeyId(keyId ?? keyIdOf(key.publicKey))]
  const noCheck = extension.of(ocspOids.noCheck, Uint8Array.of(0x05, 0x00))
  if (profile === 'responder') return [...extensions, noCheck]
  if (crlUrls.length > 0) extensions.push(extension.crlDistributionPoints(crlUrls))
  const hasAccess = (access.ocspUrls ?? []).length + (access.issuerUrls ?? []).length > 0
  if (hasAccess) extensions.push(extension.authorityInfoAccess(access))
  return extensions
}

/** RSA keys of leaves may also be used to receive secrets, but nothing here does. */
function keyUsagesOf(isAuthority: boolean, publicKey: Uint8Array): readonly KeyUsage[] {
  if (isAuthority) return ['keyCertSign', 'cRLSign', 'digitalSignature']
  return publicKeyFrom(publicKey)?.algorithm.startsWith('rsa')
    ? ['digitalSignature', 'keyEncipherment']
    : ['digitalSignature']
}

function checkNames({ profile, altNames = [], subject }: CertificateParts): void {
  const uris = altNames.filter(({ kind }) => kind === 'uri')
  const [uri] = uris
  // X509-SVID §2: there has to be exactly one URI, and validators refuse more.
  if (profile === 'spiffe' && !(uris.length === 1 && `${uri?.value}`.startsWith('spiffe://')))
    throw usage('a certificate with the profile spiffe needs exactly one URI, its SPIFFE id')
  if (altNames.length === 0 && Object.values(subject).every((value) => value === undefined))
    throw usage('a certificate needs a subject or an alternative name')
}

function usage(message: string): IdentityError {
  return new IdentityError('IDENTITY_CERTIFICATE', message, { kind: 'usage' })
}
