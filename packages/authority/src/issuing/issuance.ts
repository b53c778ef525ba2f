// Signs new certificates for agents, clients and servers, and those that replace older ones.

import { equalBytes, err, ok, type Result } from '@myelin/base'
import { decodeSpki } from '@myelin/crypto'
import { type AgentId, agentIdOf, IdentityError } from '@myelin/identity'
import {
  attestationOid,
  type Certificate,
  type CertificateProfileName,
  capabilitiesOf,
  certificateProfiles,
  decodeAgentBinding,
  makeCertificate,
  myelinOids,
  nameText,
} from '@myelin/identity/x509'
import {
  attestationOf,
  attestationText,
  encodeAttestation,
} from '../attested/attestation-extension.ts'
import type { AttestationFault } from '../attested/evidence-desk.ts'
import { newSerialNumber, serialText } from '../authority-parts.ts'
import { urlsOf } from '../authority-urls.ts'
import { grantOf } from '../grants.ts'
import { clockSkewMs } from '../limits.ts'
import { isDuplicate } from '../register/certificate-register.ts'
import { isRetired } from '../register/retired-measurements.ts'
import { nameFieldsOf } from './certificate-names.ts'
import { checkIssuance, type IssuanceRequest, type PolicyFault } from './issuance-policy.ts'
import { type Issuer, storedCertificate } from './issuer.ts'
import type { IssuingParts } from './issuing-parts.ts'
import { Recovery } from './recovery.ts'

/** A new certificate. */
export interface IssuedCertificate {
  /** The label of the issuer, such as `europe-1`. */
  readonly issuer: string
  readonly certificate: Certificate
  /** The certificate and those above it without the root, in DER and in the order of TLS. */
  readonly chain: readonly Uint8Array[]
}

/** Why no certificate was issued. */
export type IssuanceFault =
  | PolicyFault
  /** There is no active issuer with that name, or several and none was named. */
  | 'issuer_unknown'
  /** Its key is not available. */
  | 'issuer_key_absent'
  /** The contract that grants capabilities cannot be read. */
  | 'grants_unreadable'
  /** The attested measurement is retired. */
  | 'evidence_measurement'

/** Why a certificate cannot be used for a request. */
export type CertificateFault = 'certificate_unknown' | 'certificate_expired' | 'certificate_revoked'

/** Why a certificate was not renewed. */
export type RenewalFault =
  | IssuanceFault
  | CertificateFault
  | AttestationFault
  /**
   * A new certificate needs a new key, so that a stolen one becomes useless when its certificate
   * expires. The exception is an agent's own Ed25519 key, which is its identity.
   */
  | 'renewal_same_key'
  /** The old certificate belongs to another agent. */
  | 'agent_mismatch'
  /** In an authority with members, the holders of a distrusted issuer renew only during a recovery. */
  | 'issuer_distrusted'

/** What a certificate rests on, which may be gone by the time that it is signed. */
interface IssuanceBasis<Fault> {
  /** The serial number of the previous certificate. */
  readonly renews?: string
  /** Runs in the transaction that stores the new certificate. After a fault, it is dropped. */
  confirm(serialNumber: Uint8Array): Fault | undefined
}

/** Returns the issuer that a request names, or the only one that signs leaves. */
export function issuerFor({ issuers }: IssuingParts, family?: string): Issuer | undefined {
  if (family !== undefined) return issuers.active(family)
  const families = new Set(issuers.all().flatMap((issuer) => (issuer.isRoot ? [] : issuer.family)))
  const [only] = families
  return families.size === 1 && only !== undefined ? issuers.active(only) : undefined
}

/** Resolves when the certificate is durable and in the audit log. */
export async function issueCertificate<Fault extends string = never>(
  parts: IssuingParts,
  request: IssuanceRequest,
  basis?: IssuanceBasis<Fault>,
): Promise<Result<IssuedCertificate, IssuanceFault | NoInfer<Fault>>> {
  const issuer = issuerFor(parts, request.issuer)
  if (issuer === undefined) return err('issuer_unknown')
  const fault = checkIssuance(request, issuer)
  if (fault !== undefined) return err(fault)
  // Verifiers also find an agent in the certificate of a server.
  const holder = agentNamed('agent', request.publicKey, request.agentBinding)
  const isPlainServer = request.profile === 'server' && !request.capabilities
  const grant = isPlainServer ? ok(undefined) : await grantOf(parts, holder)
  if (!grant.ok) return grant
  const capabilities =
    grant.value === undefined ? request.capabilities : (grant.value & issuer.ceiling) >>> 0
  const signed = await sign(parts, { ...request, capabilities }, issuer)
  if (!signed.ok) return signed
  const certificate = storedCertificate(signed.value)
  const { serialNumber, notAfterMs } = certificate
  const { profile } = request
  const entry = { issuer: issuer.label, profile, subject: subjectText(certificate), notAfterMs }
  const attested = request.attestation && { attested: attestationText(request.attestation) }
  const event = { ...entry, ...attested, capabilities, serialNumber: serialText(serialNumber) }
  try {
    const refusal = await parts.register.write((): Fault | IssuanceFault | undefined => {
      // Evidence, grants and signing can take seconds, and any process may revoke in that time.
      if (parts.issuers.byLabel(issuer.label)?.distrustedMs !== undefined) return 'issuer_unknown'
      if (request.attestation && isRetired(parts.register, request.attestation.measurement))
        return 'evidence_measurement'
      const lapse = basis?.confirm(serialNumber)
      if (lapse !== undefined) return lapse
      const [issuedMs, renews] = [parts.clock.wallMs(), basis?.renews]
      parts.register.addCertificate({ ...entry, serialNumber, certificate: signed.value, issuedMs })
      parts.outbox.put({ kind: 'certificate-issued', ...event, ...(renews && { renews }) })
      return undefined
    })
    if (refusal !== undefined) return err(refusal)
  } catch (error) {
    // The same random number was drawn twice out of 2^126. This certificate was not published, so
    // another number is used.
    if (isDuplicate(error)) return issueCertificate(parts, request, basis)
    throw error
  }
  await parts.outbox.deliver()
  return ok({
    issuer: issuer.label,
    certificate,
    chain: [signed.value, ...issuer.chain.slice(0, -1)],
  })
}

/**
 * Issues a certificate with the same names and rights for a new key. The old one stays valid until
 * it expires.
 */
export async function renewCertificate(
  parts: IssuingParts,
  serialNumber: Uint8Array,
  {
    publicKey,
    agentBinding,
    grounds,
  }: Pick<IssuanceRequest, 'publicKey' | 'agentBinding' | 'grounds'>,
  shown?: unknown,
): Promise<Result<IssuedCertificate, RenewalFault>> {
  const entry = parts.register.certificate(serialNumber)
  if (entry === undefined) return err('certificate_unknown')
  if (entry.revokedMs !== undefined) return err('certificate_revoked')
  const isOver = parts.clock.wallMs() >= entry.notAfterMs
  const isLapsed = () => isOver && !new Recovery(parts).covers(entry)
  if (isLapsed()) return err('certificate_expired')
  // Members may still have the approval of a closed recovery. Without grounds, they are asked anew.
  const needsRecovery = () =>
    parts.members !== undefined &&
    grounds !== undefined &&
    parts.issuers.byLabel(entry.issuer)?.distrustedMs !== undefined &&
    new Recovery(parts).windowsOf(entry.subject).length === 0
  if (needsRecovery()) return err('issuer_distrusted')
  const before = storedCertificate(entry.certificate)
  const binding = before.extensions.get(myelinOids().agentBinding)?.value
  const agent = agentNamed(entry.profile, before.publicKey, binding)
  if (agent !== agentNamed(entry.profile, publicKey, agentBinding)) return err('agent_mismatch')
  const isAgentKey = agent !== undefined && binding === undefined
  if (equalBytes(before.publicKey, publicKey) && !isAgentKey) return err('renewal_same_key')
  const issuer = issuerFor(parts, parts.issuers.byLabel(entry.issuer)?.family)
  const subject = nameFieldsOf(before.subject)
  if (issuer === undefined || subject === undefined) return err('issuer_unknown')
  const granted = capabilitiesOf(before)
  const request = {
    issuer: issuer.family,
    profile: entry.profile,
    subject,
    publicKey,
    agentBinding,
    altNames: before.subjectAltNames ?? [],
    grounds,
    // Capabilities that the issuer may no longer grant are removed.
    capabilities: granted.ok ? (granted.value & issuer.ceiling) >>> 0 : undefined,
    lifetimeMs: before.notAfterMs - before.notBeforeMs - clockSkewMs,
  }
  const holder = serialText(serialNumber)
  const isRevoked = () => parts.register.certificate(serialNumber)?.revokedMs !== undefined
  const basis: IssuanceBasis<RenewalFault> = {
    renews: holder,
    confirm: () => {
      if (isRevoked() || isLapsed()) return 'certificate_revoked'
      return needsRecovery() ? 'issuer_distrusted' : undefined
    },
  }
  if (!before.extensions.has(attestationOid)) return issueCertificate(parts, request, basis)
  const policy = attestationOf(before)?.policy ?? ''
  const named = agentNamed('agent', publicKey, agentBinding)
  const proven = await parts.evidence.judge({ holder, policy, publicKey, agent: named, shown })
  if (!proven.ok) return proven
  return issueCertificate(parts, { ...request, attestation: proven.value }, basis)
}

async function sign(
  { clock, random, issuers, url, members }: IssuingParts,
  request: IssuanceRequest,
  issuer: Issuer,
): Promise<Result<Uint8Array, IssuanceFault>> {
  const { profile, subject, publicKey, altNames = [], capabilities, agentBinding } = request
  const { policy } = issuer.settings
  const key = await (members?.keyFor(request, issuer) ?? issuers.keyOf(issuer.label))
  if (key === undefined) return err('issuer_key_absent')
  const nowMs = clock.wallMs()
  const lifetimeMs = Math.min(
    request.lifetimeMs ?? certificateProfiles[profile].lifetimeMs,
    policy.lifetimeMsMax ?? Number.POSITIVE_INFINITY,
  )
  const { organization = policy.organization, ...rest } = subject
  const { subject: name, subjectKeyId: keyId, notAfterMs } = issuer.certificate
  try {
    return ok(
      await makeCertificate(
        {
          profile,
          publicKey,
          altNames,
          capabilities,
          agentBinding,
          subject: organization === undefined ? rest : { organization, ...rest },
          attestation: request.attestation && encodeAttestation(request.attestation),
          serialNumber: newSerialNumber(random),
          notBeforeMs: nowMs - clockSkewMs,
          notAfterMs: Math.min(nowMs + lifetimeMs, notAfterMs),
          ...urlsOf(url, issuer.label),
        },
        { subject: name.encoded, key, keyId },
      ),
    )
  } catch (error) {
    // A requested name is not possible in a certificate, such as a country with three letters.
    if (error instanceof IdentityError && error.code === 'IDENTITY_CERTIFICATE')
      return err('name_malformed')
    throw error
  }
}

/**
 * Returns the agent in a binding, or else the one whose key the certificate contains
 * (agent-binding.ts).
 */
export function agentNamed(
  profile: CertificateProfileName,
  publicKey: Uint8Array,
  binding: Uint8Array | undefined,
): AgentId | undefined {
  if (binding !== undefined) {
    const agent = decodeAgentBinding(binding, publicKey)
    return agent.ok ? agent.value : undefined
  }
  const ownKey = profile === 'server' ? undefined : decodeSpki('ed25519', publicKey)
  return ownKey && agentIdOf(ownKey)
}

/** Returns the subject as text, or the first alternative name if there is no subject. */
export function subjectText({ subject, subjectAltNames = [] }: Certificate): string {
  const [name] = subjectAltNames
  return nameText(subject) || String(name?.value ?? '')
}
