// Judges every peer in the same way (docs/guides/access/permissions.md): whether it gets a session, whether
// messages that others bring from it count, and whether it may stay. All callers use `authorizePeer` of
// guard. This file gathers the facts for it.

import type { Clock, Result } from '@myelin/base'
import type { Expulsion } from '@myelin/fabric'
import {
  authorizePeer,
  blockOf,
  type Gate,
  type Grant,
  type Guard,
  type PeerDecision,
  type PeerFacts,
  type Refused,
  type SecurityLog,
} from '@myelin/guard'
import type { AgentId, CapabilityMask, JoinTokenBook, PeerRecord } from '@myelin/identity'
import type { CertifiedKey } from '@myelin/identity/x509'
import type { Admission, Candidate, Credentials, Session } from '@myelin/session'
import type { AdmissionAudit } from './admission-audit.ts'
import { DecisionCache } from './decision-cache.ts'
import type { HybridPins } from './hybrid-pins.ts'
import { PastRights } from './past-rights.ts'
import { explainPeer, type PeerExplanation } from './peer-explanation.ts'
import {
  certificateOf,
  type FactParts,
  factsOf,
  hidesCertificate,
  isAddressedOnly,
  isRevoked,
  isUnshown,
  laterCertificate,
  namedFacts,
  storedRoles,
  withheldRoles,
} from './peer-facts.ts'
import { PostQuantumCheck } from './post-quantum-check.ts'
import type { PostQuantumRule } from './post-quantum-rule.ts'
import { busy, expulsionOf, held, networkDenied, refusalKind, refusalOf } from './refusals.ts'
import { isJoinSecret, spendToken, takeToken } from './token-use.ts'
import type { Visitors } from './visitors.ts'

export interface PeerAuthorizerParts extends FactParts {
  readonly guard: Guard
  readonly tokens: JoinTokenBook
  readonly visitors: Visitors
  readonly pins: Pick<HybridPins, 'accepts' | 'remember'>
  readonly postQuantum: PostQuantumRule
  readonly log: SecurityLog
  readonly clock: Clock
  /** Whether the home was restored, and its owner has not yet confirmed who may come in. */
  isHeld(): boolean
  /** The answer to peers in that time, if it has another cause than a restore. */
  readonly held?: Admission
  /** Returns the newest known record of an agent. */
  recordOf(agent: AgentId): PeerRecord | undefined
  readonly audit?: AdmissionAudit | undefined
}

interface ShownCertificate {
  readonly capabilities: CapabilityMask
  readonly expiresMs: number
  readonly isAttested?: true
  readonly postQuantumKey?: CertifiedKey | undefined
}

const unconfirmed: Refused = { isAdmitted: false, step: 'block', reason: 'restore_unconfirmed' }

export class PeerAuthorizer {
  readonly past: PastRights
  readonly #parts: PeerAuthorizerParts
  readonly #keys: PostQuantumCheck
  readonly #kept: DecisionCache
  readonly #previews: DecisionCache
  readonly #secretWatchers = new Set<(agent: AgentId, secret: Uint8Array) => void>()

  constructor(parts: PeerAuthorizerParts) {
    this.#parts = parts
    this.#kept = new DecisionCache(parts, (agent) => this.#judge(agent, this.#factsOfAbsent(agent)))
    this.#previews = new DecisionCache({ ...parts, log: undefined }, (agent) =>
      this.#judge(agent, this.#factsOfAbsent(agent), '', { isLogged: false }),
    )
    this.#keys = new PostQuantumCheck(parts)
    this.past = new PastRights({
      ...parts,
      factsOf: (agent) => this.#factsOfAbsent(agent),
      judge: (agent, facts) => this.#judge(agent, facts),
    })
  }

  get postQuantum(): PostQuantumRule {
    return this.#parts.postQuantum
  }

  /** The same decisions, except that a lapsed certificate passes (certificates/lapse-calls.ts). */
  despiteLapse(): Pick<PeerAuthorizer, 'admit' | 'review'> {
    return new PeerAuthorizer({ ...this.#parts, excusesLapse: true })
  }

  /** Decides on a peer that a handshake has proved. `isFull` means that there is no room for another session. */
  admit(candidate: Candidate, isFull = false): Admission | Promise<Admission> {
    const { audit, held: hold = held } = this.#parts
    // The room is checked first, so that no join token is used up in vain.
    const decided = this.#parts.isHeld() ? hold : isFull ? busy : this.#decide(candidate)
    const isPending = candidate.isProofPending && 'isAdmitted' in decided && decided.isAdmitted
    if (audit === undefined || isPending) return decided
    return decided instanceof Promise
      ? decided.then((admission) => audit.session(candidate, admission))
      : audit.session(candidate, decided)
  }

  /** Calls `shown` for each valid join token in a handshake. It may lift a block before the decision. */
  watchJoinSecrets(shown: (agent: AgentId, secret: Uint8Array) => void): Disposable {
    this.#secretWatchers.add(shown)
    return { [Symbol.dispose]: () => void this.#secretWatchers.delete(shown) }
  }

  takeToken(agent: AgentId, token: Uint8Array): Promise<Result<unknown, string>> {
    return takeToken(this.#parts, agent, token)
  }

  /** False, with an alert, for a record that lacks the hybrid signature by which its agent is known. */
  accepts(record: PeerRecord): boolean {
    const { pins, log } = this.#parts
    if (pins.accepts(record)) return true
    log.record({ kind: 'record-not-hybrid', severity: 'alert', agent: record.agent })
    return false
  }

  /** Judges an agent by what is known of it, for messages that others bring from it. */
  of(agent: AgentId): PeerDecision {
    return this.#kept.of(agent).decision
  }

  /** The same for a report. The agent has asked for nothing, so a refusal is not logged. */
  preview(agent: AgentId): PeerDecision {
    return this.isHeld ? unconfirmed : this.#previews.of(agent).decision
  }

  /**
   * Returns the gate for messages that others bring from an agent, or undefined if the agent would
   * get no session.
   */
  gateOf(agent: AgentId): Gate | undefined {
    const { gate } = this.#kept.of(agent)
    if (gate !== undefined) this.#parts.audit?.withoutSession(agent, 'by way of others')
    return gate
  }

  /** Mail also leaves for an agent whose certificate has lapsed, so its roles still have to limit it. */
  gateOfRecipient(agent: AgentId): Gate | undefined {
    if (this.of(agent).isAdmitted) return this.gateOf(agent)
    const named = authorizePeer(namedFacts(this.#factsOfAbsent(agent), true))
    return named.isAdmitted ? this.#parts.guard.gate(agent, named) : undefined
  }

  awaitsSession(agent: AgentId): boolean {
    return isUnshown(this.of(agent))
  }

  /** Explains the decision on an agent and one message type, step by step. `from` is the multiaddr of its connection. */
  explain(agent: AgentId, type: string, from?: string): PeerExplanation {
    const facts = this.#factsOfAbsent(agent)
    const decided = () =>
      from === undefined ? this.of(agent) : this.#authorizeAt(from, agent, facts)
    const decision = this.isHeld ? unconfirmed : decided()
    return explainPeer(this.#parts.guard, { agent, type, facts, decision, from })
  }

  /** Judges an agent whose certificate another protocol has just verified. */
  certified(
    agent: AgentId,
    { postQuantumKey, ...certificate }: ShownCertificate,
    remoteAddress = '',
  ): PeerDecision {
    const { audit } = this.#parts
    if (this.#parts.isHeld()) return unconfirmed
    const shown = { state: 'valid', ...certificate } as const
    const facts = {
      ...this.#factsOfAbsent(agent),
      certificate: shown,
      withheldRoles: withheldRoles(this.#parts, shown),
      keyFault: this.#keys.withoutProof(agent, postQuantumKey, remoteAddress),
    }
    const decision = this.#authorizeAt(remoteAddress, agent, facts)
    if (decision.isAdmitted) audit?.withoutSession(agent, 'by its certificate in TLS')
    return decision
  }

  /** Judges an anonymous visitor. Its credential stands for a certificate without attestation. */
  async visitor(agent: AgentId, grant: Grant & ShownCertificate): Promise<PeerDecision> {
    if (this.#parts.isHeld()) return unconfirmed
    const { roles, capabilities, expiresMs } = grant
    const certificate = { state: 'valid', capabilities, expiresMs } as const
    const decision = this.#judge(agent, {
      ...this.#factsOfAbsent(agent, false),
      trusted: { by: 'certificate', roles },
      certificate,
    })
    try {
      if (decision.isAdmitted) await this.#parts.audit?.visit(capabilities)
      return decision
    } catch {
      return { isAdmitted: false, step: 'engine', reason: 'audit_unavailable' }
    }
  }

  /** Why an agent that a program names would be refused even if it were trusted. */
  unmetBy(agent: AgentId, excusesLapse = true): string | undefined {
    const facts = namedFacts(this.#factsOfAbsent(agent), excusesLapse)
    const decision = this.#judge(agent, facts)
    return decision.isAdmitted || facts.isSelf ? undefined : decision.reason
  }

  /** Whether a message counts whose author the program has named. Records the admission. */
  admitsNamed(agent: AgentId): boolean {
    const { certificates, audit, self } = this.#parts
    if (this.unmetBy(agent, !certificates?.isRequired) !== undefined) return false
    if (agent !== self) audit?.withoutSession(agent, 'named by the program')
    return true
  }

  /** Returns what an agent showed last, for others that ask, or undefined if that is not known. */
  credentialsOf(agent: AgentId): Credentials | undefined {
    return this.#parts.known?.get(agent)
  }

  /**
   * Accepts a certificate of an agent that another peer has brought. Returns false unless the agent then has a valid one.
   * Anyone can replay an earlier one, so that replaces no later one, even if that is revoked or has expired.
   */
  learnCredentials(agent: AgentId, credentials: Credentials): boolean {
    const peers = this.#parts.certificates?.peers
    const decided = peers?.counts(credentials) ? peers.judge(agent, credentials) : undefined
    if (decided?.isValid !== true) return false
    const later = laterCertificate(this.#parts, agent, decided.certificate.leaf.notBeforeMs)
    if (later !== undefined) return later.state === 'valid'
    this.#remember(agent, credentials)
    return true
  }

  /** An operator trusts an agent whose last certificate has expired, so the agent may continue without one. */
  forgetExpired(agent: AgentId): void {
    const { certificates, known } = this.#parts
    // Where one is required, that would only turn a lapse, which mail outlasts, into a refusal.
    if (certificates?.isRequired) return
    const finding = certificateOf(this.#parts, { agent, isPresent: false })
    if (finding.state === 'refused' && finding.fault === 'certificate_expired') known?.forget(agent)
  }

  /** Call this when more is known of an agent: its record with a mesh pass, or its post-quantum key. */
  forget(agent: AgentId): void {
    this.#kept.delete(agent)
    this.#previews.delete(agent)
    this.past.forget(agent)
  }

  /** Whether no peer is heard or told anything, because a restore is not confirmed. */
  get isHeld(): boolean {
    return this.#parts.isHeld()
  }

  /** Returns what an absent agent may do, as a lender of rights, or undefined if the agent would be refused. */
  grantOf(agent: AgentId): Grant | undefined {
    if (this.#parts.isHeld()) return undefined
    const decision = authorizePeer(this.#factsOfAbsent(agent, false))
    return decision.isAdmitted ? decision : undefined
  }

  /** True if the agent is shut out whatever it shows, because it is blocked or its certificate is revoked. */
  isShut(agent: AgentId): boolean {
    const { guard } = this.#parts
    if (blockOf(guard, agent) !== undefined) return true
    return isRevoked(certificateOf(this.#parts, { agent, isPresent: false }))
  }

  /** True for a peer that nothing supports but a dark name: its own, or that of this agent. */
  isAddressedOnly(agent: AgentId): boolean {
    return isAddressedOnly(this.#parts, agent)
  }

  /** True if an open session still has the grounds on which it was admitted. */
  review(session: Session): Expulsion | 'changed' | undefined {
    const { peer, credentials, remoteAddress, roles } = session
    const { agent } = peer
    if (!this.#parts.guard.mayStay(agent, remoteAddress))
      return { code: 'SESSION_NOT_TRUSTED', reason: 'not admitted any more' }
    const shown = { agent, record: peer, credentials, isPresent: true }
    const decision = authorizePeer(factsOf(this.#parts, shown))
    if (!decision.isAdmitted) {
      this.#record(agent, decision, remoteAddress)
      return expulsionOf(decision)
    }
    return this.reviewKey(session) ?? (isSameSet(decision.roles, roles) ? undefined : 'changed')
  }

  /** Whether an open session has proved the post-quantum key that is required now. */
  reviewKey(session: Session): Expulsion | undefined {
    const reason = this.#keys.ofSession(session)
    return reason && { code: 'SESSION_POST_QUANTUM_KEY', reason }
  }

  /** Decisions that were based on an earlier certificate are made again. */
  #remember(agent: AgentId, credentials: Credentials): void {
    const { known, excusesLapse } = this.#parts
    if (excusesLapse) return
    // One that does not count is kept for relays and a later enrolment, but hides none that counts.
    if (hidesCertificate(this.#parts, agent, credentials)) return
    known?.remember(agent, credentials)
    this.forget(agent)
  }

  /** The roles that the trust store gives a peer now; undefined if it has no entry. */
  storedRoles(agent: AgentId): readonly string[] | undefined {
    return storedRoles(this.#parts, agent)
  }

  /** Decides on an agent that no session has shown. */
  #judge(peer: AgentId, facts: PeerFacts, remoteAddress = '', logging = {}): PeerDecision {
    const { guard, recordOf } = this.#parts
    const who = { peer, name: recordOf(peer)?.name ?? '', remoteAddress, isInitiator: false }
    return authorizePeer(facts, (grant) => guard.admits({ ...who, ...rightsOf(grant) }, logging))
  }

  /** The same for one with a connection, whose network counts too. */
  #authorizeAt(remoteAddress: string, agent: AgentId, facts: PeerFacts): PeerDecision {
    const isDenied = remoteAddress !== '' && !this.#parts.guard.mayStay(agent, remoteAddress)
    const block = facts.block ?? (isDenied ? 'network_denied' : undefined)
    return this.#judge(agent, { ...facts, block }, remoteAddress)
  }

  /** Lenders are judged without rights that were lent to them, because loans on loans would never end. */
  #factsOfAbsent(agent: AgentId, withLoans = true): PeerFacts {
    const record = this.#parts.recordOf(agent)
    return {
      ...factsOf(this.#parts, { agent, record, isPresent: false }, withLoans),
      keyFault: this.#keys.ofAbsent(agent),
      isUnrecorded: this.#parts.audit?.refuses(agent),
    }
  }

  #decide(candidate: Candidate): Admission | Promise<Admission> {
    const { guard, tokens, visitors, clock } = this.#parts
    const { peer, credentials, token, remoteAddress, isInitiator } = candidate
    const { agent, name } = peer
    if (!this.accepts(peer)) return { isAdmitted: false, code: 'SESSION_PEER_RECORD' }
    if (isInitiator && !guard.isBlocked(agent) && !guard.mayStay(agent, remoteAddress))
      return networkDenied
    // Another process may have pinned a key a moment ago.
    this.#parts.postQuantum.pins.refresh()
    // This comes first, so that an impostor's pass or token has no effect.
    const detail = this.#keys.ofSession(candidate)
    if (detail !== undefined) return { isAdmitted: false, code: 'SESSION_POST_QUANTUM_KEY', detail }
    const secret = token !== undefined && isJoinSecret(token) ? token : undefined
    const lent = token === undefined || secret ? undefined : guard.present(agent, token)
    const visit = secret && visitors.offered(secret)
    const ticket = visit ? undefined : secret && tokens.look(secret, clock.wallMs())
    if (secret && ticket?.ok) for (const shown of this.#secretWatchers) shown(agent, secret)
    const invited = ticket?.ok ? ticket.value : undefined
    const shown = { agent, record: peer, credentials, invited, visit, isPresent: true }
    const facts = { ...factsOf(this.#parts, shown), tokenFault: faultOf(ticket) ?? faultOf(lent) }
    const decision = authorizePeer(facts, (grant) =>
      guard.admits({ peer: agent, name, remoteAddress, isInitiator, ...rightsOf(grant) }),
    )
    if (candidate.isProofPending) return this.#answer(candidate, decision)
    if (secret && decision.isAdmitted) visitors.enter(agent, secret)
    const pinning = decision.isAdmitted ? this.#keys.pin(candidate) : undefined
    if (decision.isAdmitted) this.#parts.pins.remember(peer)
    // A peer that first shows its certificate after the revocation must gain nothing by leaving it out.
    const isNoted = decision.isAdmitted || (facts.trusted && isRevoked(facts.certificate))
    if (isNoted && credentials !== undefined) this.#remember(agent, credentials)
    // A peer that shows a valid token has used it, even if something else admits the peer or keeps it out for good.
    const isSpent = decision.isAdmitted || decision.step === 'block'
    const answer =
      secret !== undefined && ticket?.ok && isSpent
        ? spendToken(this.#parts, secret, decision.isAdmitted ? agent : undefined).then(() =>
            this.#answer(candidate, decision),
          )
        : this.#answer(candidate, decision)
    return pinning === undefined ? answer : Promise.all([answer, pinning]).then(([one]) => one)
  }

  #answer({ peer, remoteAddress }: Candidate, decision: PeerDecision): Admission {
    if (decision.isAdmitted) return decision
    this.#record(peer.agent, decision, remoteAddress)
    return refusalOf(decision)
  }

  #record(agent: AgentId, refused: Refused, detail: string): void {
    const kind = refusalKind(refused)
    const { reason } = refused
    if (kind !== undefined)
      this.#parts.log.record({ kind, severity: 'warning', agent, reason, detail })
  }
}

function rightsOf({ roles, capabilities }: Grant) {
  return { roles, capabilities }
}

function faultOf(token: { ok: true } | { ok: false; fault: string } | undefined) {
  return token?.ok === false ? token.fault : undefined
}

function isSameSet(one: readonly string[], other: readonly string[]): boolean {
  return one.every((item) => other.includes(item)) && other.every((item) => one.includes(item))
}
