// Decides whether a member signs a certificate. Each function throws `Refusal` if it does not.

import {
  checkIssuance,
  clockSkewMs,
  type Grant,
  type Grounds,
  keyFingerprint,
  nameFieldsOf,
  renewalStatement,
  serialNumberBytes,
  urlsOf,
} from '@myelin/authority/members'
import { hexEncode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { hasCapabilities, publicKeyFrom } from '@myelin/identity'
import {
  agentOf,
  type Certificate,
  type CertificateParts,
  capabilitiesOf,
  certificateProfiles,
  checkSignature,
  decodeCertificate,
  encodeName,
  makeCertificate,
  modernAlgorithms,
  myelinOids,
  nameText,
} from '@myelin/identity/x509'
import { bytesOf } from './forms.ts'
import type { Ledger, SharedKey } from './ledger.ts'
import { insist, Refusal } from './refusal.ts'
import { hasExpired, namesOf } from './requests.ts'
import { blankSigner, isEncodedBy } from './signed-form.ts'

/** A request for a signature by one key. */
export interface Case {
  readonly ledger: Ledger
  readonly key: SharedKey
  readonly fingerprint: string
  readonly grounds: Grounds
  readonly nowMs: number
}

type Terms = Pick<CertificateParts, 'profile' | 'subject' | 'altNames' | 'capabilities'> & {
  readonly lifetimeMs: number
}

export async function judgeCertificate(asked: Case, certificate: Certificate): Promise<void> {
  const { ledger, fingerprint, grounds, nowMs } = asked
  insist(!ledger.state.distrusted.includes(fingerprint), 'issuer_distrusted')
  insist(isNow(certificate.notBeforeMs + clockSkewMs, nowMs), 'time_wrong')
  // Any other number might be one that a revocation list cannot name.
  insist(isOwnSerial(certificate.serialNumber), 'certificate_differs')
  if (certificate.basicConstraints?.isAuthority) return await judgeIssuer(asked, certificate)
  if (grounds.renews !== undefined) return await judgeRenewal(asked, certificate)
  await judgeApproved(asked, certificate)
}

/** The key of an issuer was generated for approved settings, so its certificate needs no more. */
async function judgeIssuer(asked: Case, certificate: Certificate): Promise<void> {
  const { ledger, key } = asked
  const own = ledger.state.keys[keyFingerprint(certificate)]
  insist(own !== undefined, 'issuer_not_shared')
  insist(!ledger.state.distrusted.includes(keyFingerprint(certificate)), 'issuer_distrusted')
  const { profile, subject, capabilities, pathLength, lifetimeMs, parent, policy } = own.settings
  insist(parent === undefined ? own === key : parent === key.family, 'certificate_differs')
  if (!hasCapabilities(key.settings.capabilities, capabilities))
    throw new Refusal('capabilities_above_issuer')
  const permitted = (policy.hosts ?? []).map((value) => ({ kind: 'dns', value }) as const)
  await requireMadeOf(asked, certificate, {
    profile,
    subject,
    capabilities,
    pathLength,
    lifetimeMs,
    nameConstraints: permitted.length > 0 ? { permitted, excluded: [] } : undefined,
  })
  // With the same serial number, it could still last longer, or have a parent that has not revoked it.
  const certified = digestOf(certificate.tbs)
  insist((own.certified ?? certified) === certified, 'certificate_differs')
  own.certified = certified
  own.serialNumber = hexEncode(certificate.serialNumber)
  own.isInUse = true
  ledger.changed()
}

async function judgeApproved(asked: Case, certificate: Certificate): Promise<void> {
  const { ledger, key, grounds, nowMs } = asked
  const find = () =>
    Object.entries(ledger.state.approvals).find(
      ([id, { request }]) => (request.kind === 'token' ? request.nonce : id) === grounds.approval,
    )?.[1]
  const approval = find()
  insist(approval !== undefined && 'grant' in approval.request, 'not_approved')
  const { request } = approval
  insist(!hasExpired(request, nowMs), 'request_expired')
  const fingerprint = keyFingerprint(certificate)
  const isForKey = request.kind !== 'certificate' || request.key === fingerprint
  insist(isForKey && request.grant.issuer === key.family, 'certificate_differs')
  const agent = holderOf(certificate)
  insist((approval.agent ?? agent) === agent, 'agent_not_approved')
  await judgeLeaf(asked, certificate, termsOf(request.grant))
  // Nothing is awaited from here on, so two requests cannot both use the approval.
  insist(find() === approval, 'not_approved')
  if (request.kind === 'server') return
  const holder = `${fingerprint} ${agent}`
  insist((approval.usedBy ?? holder) === holder, 'token_used')
  approval.usedBy = holder
  ledger.changed()
}

async function judgeRenewal(asked: Case, certificate: Certificate): Promise<void> {
  const { ledger, key, grounds, nowMs } = asked
  const decoded = decodeCertificate(bytesOf(grounds.renews))
  insist(decoded.ok && !decoded.value.basicConstraints?.isAuthority, 'renewal_unproven')
  const before = decoded.value
  const hasSigned = ({ family, publicKey }: SharedKey) =>
    family === key.family &&
    checkSignature(before, { publicKey: bytesOf(publicKey) }, modernAlgorithms) === undefined
  const [fingerprint = '', signer] =
    Object.entries(ledger.state.keys).find(([, one]) => hasSigned(one)) ?? []
  if (signer === undefined) throw new Refusal('certificate_unknown')
  const isRevoked = (serial: string | undefined) =>
    ledger.state.revocations.some(({ serialNumber }) => serialNumber === serial)
  const isDistrusted = ledger.state.distrusted.includes(fingerprint)
  const approved = Object.values(ledger.state.approvals)
  const subject = nameText(before.subject) || String(before.subjectAltNames?.[0]?.value ?? '')
  const isInGrace = approved.some(
    ({ request }) => request.kind === 'grace' && nowMs < before.notAfterMs + request.graceMs,
  )
  const isRecovered = approved.some(
    ({ request }) =>
      request.kind === 'recovery' &&
      !hasExpired(request, nowMs) &&
      (request.subjects?.includes(subject) ?? true) &&
      before.notAfterMs > request.sinceMs,
  )
  insist(isRecovered || !(isDistrusted || isRevoked(signer.serialNumber)), 'issuer_distrusted')
  const statement = renewalStatement(before.encoded, certificate.publicKey)
  const isProven = publicKeyFrom(before.publicKey)?.isSignature(bytesOf(grounds.proof), statement)
  insist(isProven, 'renewal_unproven')
  if (nowMs >= before.notAfterMs && !isRecovered && !isInGrace)
    throw new Refusal('certificate_expired')
  if (isRevoked(hexEncode(before.serialNumber))) throw new Refusal('certificate_revoked')
  // The profiles of agents and clients differ only in lifetimes and names, which stay as they are.
  const isAgent = before.extendedKeyUsage?.includes(myelinOids().networkAuth)
  const isBound = [before, certificate].some((one) => bindingOf(one) !== undefined)
  if ((isAgent || isBound) && holderOf(before) !== holderOf(certificate))
    throw new Refusal('agent_mismatch')
  await judgeLeaf(asked, certificate, {
    profile: isAgent ? 'agent' : 'server',
    subject: nameFieldsOf(before.subject) ?? {},
    altNames: before.subjectAltNames ?? [],
    capabilities: maskOf(before),
    lifetimeMs: before.notAfterMs - before.notBeforeMs - clockSkewMs,
  })
}

async function judgeLeaf(asked: Case, certificate: Certificate, terms: Terms): Promise<void> {
  const { settings } = asked.key
  const capabilities = maskOf(certificate)
  insist(hasCapabilities(terms.capabilities ?? 0, capabilities ?? 0), 'certificate_differs')
  const wanted = { ...terms, capabilities, agentBinding: bindingOf(certificate) }
  const limits = { settings, ceiling: settings.capabilities }
  const fault = checkIssuance({ ...wanted, publicKey: certificate.publicKey }, limits)
  if (fault !== undefined) throw new Refusal(fault)
  const { organization, lifetimeMsMax = terms.lifetimeMs } = settings.policy
  await requireMadeOf(asked, certificate, {
    ...wanted,
    subject: { ...(organization && { organization }), ...terms.subject },
    lifetimeMs: Math.min(terms.lifetimeMs, lifetimeMsMax),
  })
}

async function requireMadeOf(
  { ledger, key }: Case,
  certificate: Certificate,
  terms: Terms & Partial<CertificateParts>,
): Promise<void> {
  const { serialNumber, publicKey, notBeforeMs, notAfterMs } = certificate
  const longestMs = Math.ceil(terms.lifetimeMs / 1000) * 1000 + clockSkewMs
  insist(notAfterMs - notBeforeMs <= longestMs, 'certificate_differs')
  const url = terms.profile === 'root' ? undefined : ledger.state.authority?.charter.url
  const make = () =>
    makeCertificate(
      { ...terms, serialNumber, publicKey, notBeforeMs, notAfterMs, ...urlsOf(url, key.label) },
      { subject: encodeName(key.settings.subject), key: blankSigner(key) },
    )
  insist(await isEncodedBy(certificate.encoded, make), 'certificate_differs')
}

export function digestOf(message: Uint8Array): string {
  return hexEncode(sha256(message))
}

export function isNow(atMs: number, nowMs: number): boolean {
  return Math.abs(atMs - nowMs) <= clockSkewMs
}

export function isOwnSerial(serialNumber: Uint8Array): boolean {
  return serialNumber.length === serialNumberBytes && (serialNumber[0] ?? 0) >> 6 === 1
}

function termsOf(grant: Grant): Terms {
  const { profile, subject, capabilities } = grant
  const { lifetimeMs = certificateProfiles[profile].lifetimeMs } = grant
  return { profile, subject, capabilities, lifetimeMs, altNames: namesOf(grant) }
}

function bindingOf({ extensions }: Certificate): Uint8Array | undefined {
  return extensions.get(myelinOids().agentBinding)?.value
}

function holderOf(certificate: Certificate): string {
  const agent = agentOf(certificate)
  return agent.ok ? agent.value : ''
}

function maskOf(certificate: Certificate): number | undefined {
  const mask = capabilitiesOf(certificate)
  return mask.ok ? mask.value : undefined
}
