// Collects what an agent knows of a peer, as the basis of a decision: blocks, trust, mesh passes,
// certificates and loans.

import type { Clock } from '@myelin/base'
import type { CertificateFinding, Guard, PeerDecision, PeerFacts, Voucher } from '@myelin/guard'
import { allows, blockOf, isLapse } from '@myelin/guard'
import type { KnownCertificates } from '@myelin/home'
import {
  type AgentId,
  hasFixedRoles,
  holderEntry,
  type PeerRecord,
  peerRole,
  type TokenRights,
  type TrustEntry,
  type TrustStore,
} from '@myelin/identity'
import { attestationOid, decodeCertificate } from '@myelin/identity/x509'
import type { Credentials } from '@myelin/session'
import { type Delegation, delegationIn, isDelegatedTo } from './certificates/delegation.ts'
import type { PeerCertificates } from './certificates/peer-certificates.ts'
import type { MeshTrust } from './mesh-trust.ts'
import { trustOfVisit, type Visit, type Visitors } from './visitors.ts'

const unlimited = { state: 'valid', capabilities: 0xff, expiresMs: Infinity } as const

/** A session may end these, because it brings a key or a certificate that names one. */
export const unshownKeyFaults: readonly string[] = [
  'post_quantum_key_missing',
  'post_quantum_key_unknown',
]

export interface CertificateRule {
  readonly peers: PeerCertificates
  /** True if no agent is admitted without a certificate, not even one in the trust store. */
  readonly isRequired: boolean
  /** The roles of agents that are admitted by their certificate alone. Undefined if it admits no agent. */
  readonly roles: readonly string[] | undefined
  /** The roles that only agents with an attested certificate can have. */
  readonly attestedRoles?: readonly string[]
}

export interface FactParts {
  readonly self: AgentId
  readonly guard: Pick<Guard, 'restraints' | 'hasAccess' | 'rules'>
  readonly trust: TrustStore
  readonly clock: Clock
  /** Trusts members of the same mesh. */
  readonly meshTrust?: Pick<MeshTrust, 'admit' | 'addedRoles' | 'key'> | undefined
  /** The agents in `relay.use`. */
  readonly relays?: ReadonlySet<string | undefined> | undefined
  readonly certificates?: CertificateRule | undefined
  readonly visitors?: Pick<Visitors, 'of'> | undefined
  /** Supports agents that nothing else supports. */
  readonly vouch?: ((agent: AgentId) => PeerFacts['trusted']) | undefined
  /** What peers have shown. Undefined if it is not needed. */
  readonly known?: KnownCertificates | undefined
  /** For side sessions only: a peer in the trust store passes although its certificate has lapsed. */
  readonly excusesLapse?: boolean
}

/** What a peer is showing at the moment. */
export interface Shown {
  readonly agent: AgentId
  /** Its newest known record, which contains its mesh pass. */
  readonly record?: PeerRecord | undefined
  readonly credentials?: Pick<Credentials, 'chain' | 'ocsp'> | undefined
  /** What its join token gives. The roles count as they will be stored when the token is used up. */
  readonly invited?: TokenRights | undefined
  /** What its token gives, if that is a visitor's. */
  readonly visit?: Visit | undefined
  /**
   * True if it could show its certificate now. Where a certificate is required, an earlier one is
   * then not enough.
   */
  readonly isPresent: boolean
}

export function factsOf(parts: FactParts, shown: Shown, withLoans = true): PeerFacts {
  const { self, guard, meshTrust, certificates, vouch } = parts
  const { agent, record, invited } = shown
  const block = blockOf(guard, agent)
  // The mesh pass of a blocked agent does not create an entry in the trust store.
  if (block === undefined && record !== undefined) meshTrust?.admit(record)
  const found = block === undefined ? certificateOf(parts, shown) : undefined
  const certificate: CertificateFinding =
    found === undefined || isExcused(parts, agent, found) ? { state: 'unneeded' } : found
  const known = entryOf(parts, agent)
  const entry = invited ? holderEntry(known, invited, { agent, nowMs: 0 }) : known
  const trusted = entry
    ? { by: voucherOf(entry), roles: allRoles(parts, entry, () => certificate) }
    : (trustOfVisit(shown.visit ?? parts.visitors?.of(agent)) ?? vouch?.(agent))
  return {
    isSelf: agent === self,
    block,
    trusted,
    certificate,
    withheldRoles: withheldRoles(parts, certificate),
    certifiedRoles: isDelegated(certificate) ? undefined : certificates?.roles,
    hasLoan: withLoans && guard.hasAccess(agent),
  }
}

/**
 * The facts of an agent that needs no trust, because a program names it. It may have been away for
 * days, so a lapsed certificate can be excused. That one proves no attestation, though.
 */
export function namedFacts(facts: PeerFacts, excusesLapse: boolean): PeerFacts {
  const { certificate, certifiedRoles, withheldRoles: withheld } = facts
  const roles = certificate.state === 'unneeded' ? [] : (certifiedRoles ?? [])
  const trusted = facts.trusted ?? { by: 'manual', roles }
  const hasLapsed = certificate.state === 'refused' && isLapse(certificate.fault)
  const needsAttestation = trusted.roles.some((role) => withheld?.includes(role))
  const passes = excusesLapse && hasLapsed && !needsAttestation
  return { ...facts, trusted, certificate: passes ? unlimited : certificate }
}

/** A distrusted issuer says nothing against the holder, unlike the revocation of its own certificate. */
function isExcused(parts: FactParts, agent: AgentId, found: CertificateFinding): boolean {
  if (!parts.excusesLapse || found.state !== 'refused') return false
  const hasLapsed = isLapse(found.fault) || found.fault === 'issuer_distrusted'
  return hasLapsed && entryOf(parts, agent) !== undefined
}

export function withheldRoles({ certificates }: FactParts, finding: CertificateFinding) {
  return finding.state === 'valid' && finding.isAttested ? undefined : certificates?.attestedRoles
}

/** The roles of a peer in the trust store, without those that it would have to be attested for. */
export function storedRoles(parts: FactParts, agent: AgentId): readonly string[] | undefined {
  const stored = parts.trust.get(agent)
  const certificate = () => certificateOf(parts, { agent, isPresent: false })
  const roles = stored && allRoles(parts, stored, certificate)
  if (!roles?.some((role) => parts.certificates?.attestedRoles?.includes(role))) return roles
  const withheld = withheldRoles(parts, certificate())
  return roles.filter((role) => !withheld?.includes(role))
}

/**
 * Whether the roles of a peer come from a dark name. A session keeps its roles until it is reviewed,
 * so a peer that has lost its entry in the trust store counts as one of these, too.
 */
export function isAddressedOnly(parts: FactParts, agent: AgentId): boolean {
  if ((entryOf(parts, agent) ?? parts.visitors?.of(agent)) !== undefined) return false
  if (parts.vouch?.(agent) !== undefined) return true
  return parts.certificates?.roles === undefined || parts.known?.get(agent) === undefined
}

/**
 * A join, or naming an agent in the settings, adds roles to those that it has for other reasons, and
 * takes none. Only the roles that an operator has named by hand are the whole list.
 */
function allRoles(
  { relays, meshTrust, certificates }: FactParts,
  entry: TrustEntry,
  certificate: () => CertificateFinding,
): readonly string[] {
  const { agent, roles: stored, source } = entry
  const isFixed = hasFixedRoles(entry)
  if (isFixed && source === 'manual') return stored
  const named = relays?.has(agent) ? [...new Set([...stored, 'relay'])] : stored
  if (isFixed || source === 'mesh') return named
  const byPass = meshTrust?.addedRoles(agent) ?? []
  // A pass comes before a certificate, as it does for an agent that is not named.
  const finding = byPass.length === 0 ? certificate() : undefined
  const isCertified = finding?.state === 'valid' && !isDelegated(finding)
  const added = isCertified ? (certificates?.roles ?? []) : byPass
  if (added.length === 0) return named
  const all = [...new Set([...named, ...added])]
  return all.includes('member') ? all.filter((role) => role !== peerRole) : all
}

/** The entry of an agent, if it counts, with the roles that count. */
function entryOf(parts: FactParts, agent: AgentId): TrustEntry | undefined {
  const entry = parts.trust.get(agent)
  if (entry === undefined || !isIntroducerGood(parts, entry)) return undefined
  // Such an entry only gives an onion service a name.
  if (entry.roles.length === 0 && parts.vouch?.(agent)?.by === 'name') return undefined
  const granted = entry.introducedBy && parts.trust.get(entry.introducedBy)?.roles
  if (granted === undefined || entry.roles.every((role) => granted.includes(role))) return entry
  // An introducer passes on its roles, so those that it has lost are lost for the others, too.
  if (!entry.hasDefaultRoles || entry.roles.includes('member')) return { ...entry, roles: granted }
  // It has passed on no more than the default, so its new roles are its own.
  const isPeer = allows(parts.guard.rules.policy, granted, 'sends', 'data')
  return isPeer ? entry : { ...entry, roles: [] }
}

function voucherOf({ source, introducedBy }: TrustEntry): Voucher {
  return introducedBy === undefined ? source : 'introduction'
}

/** What an agent says about others counts as long as the agent itself would be admitted. */
function isIntroducerGood(parts: FactParts, { introducedBy: agent }: TrustEntry): boolean {
  if (agent === undefined) return true
  const { trust, guard } = parts
  if (trust.get(agent) === undefined || blockOf(guard, agent) !== undefined) return false
  return !isRevoked(certificateOf(parts, { agent, isPresent: false }))
}

/** What a peer's certificate says today: the one that it shows, or otherwise the last one that was seen. */
export function certificateOf(
  parts: FactParts,
  { agent, credentials, isPresent }: Shown,
): CertificateFinding {
  const { certificates: rule, known } = parts
  if (rule === undefined) return { state: 'unneeded' }
  const { peers, isRequired } = rule
  const findingOf = (one: Pick<Credentials, 'chain' | 'ocsp'>) => {
    const delegation = delegationIn(one)
    if (delegation === undefined) return judged(peers, agent, one)
    return delegatedFinding(peers, parts, agent, delegation)
  }
  const shown =
    credentials && !hidesCertificate(parts, agent, credentials) ? findingOf(credentials) : undefined
  if (shown !== undefined) return shown
  if (isRequired && isPresent) return { state: 'missing' }
  const before = known?.get(agent)
  const finding = before && findingOf(before)
  if (isRequired && finding?.state === 'refused' && isLapse(finding.fault)) return finding
  // An agent gains nothing by leaving out a certificate that has expired or was revoked.
  if (finding?.state === 'valid' || isOver(finding)) return finding
  return isRequired ? { state: 'missing' } : { state: 'unneeded' }
}

/** Undefined for a certificate that does not count. */
function judged(
  peers: PeerCertificates,
  agent: AgentId,
  credentials: Pick<Credentials, 'chain' | 'ocsp'>,
): CertificateFinding | undefined {
  if (!peers.counts(credentials)) return undefined
  const decision = peers.judge(agent, credentials)
  if (!decision.isValid) return { state: 'refused', fault: decision.refusal.reason }
  const { capabilities, expiresMs, leaf } = decision.certificate
  const isAttested = leaf.extensions.has(attestationOid)
  return { state: 'valid', capabilities, expiresMs, ...(isAttested && { isAttested }) }
}

/** The delegator's certificate and its block hold for the delegate. Its attestation does not, because it covers another key. */
function delegatedFinding(
  peers: PeerCertificates,
  { guard, clock }: Pick<FactParts, 'guard' | 'clock'>,
  agent: AgentId,
  delegation: Delegation,
): CertificateFinding | undefined {
  const { delegator, credentials } = delegation
  const finding = judged(peers, delegator, credentials)
  if (finding === undefined) return undefined
  if (!isDelegatedTo(agent, delegation)) return { state: 'refused', fault: 'delegation_signature' }
  if (finding.state !== 'valid') return finding
  if (blockOf(guard, delegator) !== undefined)
    return { state: 'refused', fault: 'delegator_blocked' }
  const expiresMs = Math.min(finding.expiresMs, delegation.expiresMs)
  if (clock.wallMs() >= expiresMs) return { state: 'refused', fault: 'certificate_expired' }
  return { state: 'valid', capabilities: finding.capabilities, expiresMs, isDelegated: true }
}

/** A delegation meets the requirement of a certificate, but admits no agent and gives no role. */
function isDelegated(finding: CertificateFinding): boolean {
  return finding.state === 'valid' && finding.isDelegated === true
}

/**
 * Whether what an agent shows says less than what is known of it: it does not count, or it is a
 * delegation in place of the agent's own certificate, which may be revoked.
 */
export function hidesCertificate(
  { certificates, known }: FactParts,
  agent: AgentId,
  shown: Pick<Credentials, 'chain'>,
): boolean {
  const before = known?.get(agent)
  if (before === undefined || certificates === undefined) return false
  const counts = (one: typeof shown) =>
    certificates.peers.counts(delegationIn(one)?.credentials ?? one)
  const replacesOwn = delegationIn(shown) !== undefined && delegationIn(before) === undefined
  return counts(before) && (replacesOwn || !counts(shown))
}

/** What the known certificate of an agent says, if it counts and begins after this time (Unix time in ms). */
export function laterCertificate(
  parts: FactParts,
  agent: AgentId,
  afterMs: number,
): CertificateFinding | undefined {
  const encoded = parts.known?.get(agent)?.chain[0]
  const leaf = encoded && decodeCertificate(encoded)
  if (!leaf?.ok || leaf.value.notBeforeMs <= afterMs) return undefined
  const finding = certificateOf(parts, { agent, isPresent: false })
  return finding.state === 'valid' || isOver(finding) ? finding : undefined
}

/** Whether a peer is refused only because it has not shown its certificate or its key yet. */
export function isUnshown(decision: PeerDecision): boolean {
  if (decision.isAdmitted) return false
  return ['certificate_missing', ...unshownKeyFaults].includes(decision.reason)
}

export function isRevoked(finding: CertificateFinding | undefined): boolean {
  return isOver(finding) && finding.fault === 'certificate_revoked'
}

/** Certificates of an authority that was trusted in the past are ignored. */
function isOver(
  finding: CertificateFinding | undefined,
): finding is CertificateFinding & { readonly state: 'refused' } {
  if (finding?.state !== 'refused') return false
  return finding.fault === 'certificate_revoked' || finding.fault === 'certificate_expired'
}
