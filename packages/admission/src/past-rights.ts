// The rights that count for what an agent has signed earlier, such as the result of a job: those of a
// certificate that has expired since, those of a stored mesh pass, and those that another agent has given
// it. They admit no session and no message.
// Blocks, revocation and all other requirements apply as they do today.

import { RecentMap } from '@myelin/base'
import { isFipsMode } from '@myelin/crypto'
import {
  authorizePeer,
  type Gate,
  type Guard,
  type PeerDecision,
  type PeerFacts,
} from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import {
  attestationOid,
  certifiedKeyOf,
  decodeCertificate,
  type VerifiedCertificate,
} from '@myelin/identity/x509'
import type { Credentials } from '@myelin/session'
import type { AdmissionAudit } from './admission-audit.ts'
import { type FactParts, unshownKeyFaults, withheldRoles } from './peer-facts.ts'
import { type PostQuantumRule, postQuantumFault } from './post-quantum-rule.ts'

export interface PastRightsParts extends FactParts {
  readonly guard: Guard
  readonly postQuantum: PostQuantumRule
  readonly audit?: AdmissionAudit | undefined
  factsOf(agent: AgentId): PeerFacts
  judge(agent: AgentId, facts: PeerFacts): PeerDecision
}

/** What the last certificate of an agent says, if it has expired. */
export type PastStanding =
  | { readonly gate: Gate; readonly endMs: number; readonly refusal?: undefined }
  | { readonly gate?: undefined; readonly refusal: string }

interface Kept {
  readonly standing: PastStanding | undefined
  readonly revision: number
  readonly atMs: number
}

const agentsMax = 4096
/** Changes without an event are noticed within this time, in ms. */
const keptMs = 60_000

export class PastRights {
  readonly #parts: PastRightsParts
  /** Expired certificates that a store has brought. They are checked when they are used. */
  readonly #carried = new RecentMap<AgentId, Credentials>(agentsMax)
  readonly #kept = new RecentMap<AgentId, Kept>(agentsMax)

  constructor(parts: PastRightsParts) {
    this.#parts = parts
  }

  /** The lists of its issuers are followed from now on. */
  learn(agent: AgentId, expired: Credentials): void {
    this.#carried.delete(agent)
    this.#carried.take(agent, () => expired)
    this.forget(agent)
    this.#parts.certificates?.peers.authorizeExpired(agent, expired)
  }

  forget(agent: AgentId): void {
    this.#kept.delete(agent)
  }

  /** Undefined unless the last certificate of the agent has expired. */
  of(agent: AgentId): PastStanding | undefined {
    const { guard, clock, audit } = this.#parts
    if (audit?.refuses(agent)) return undefined
    const nowMs = clock.wallMs()
    const kept = this.#kept.peek(agent)
    if (kept?.revision === guard.revision && nowMs >= kept.atMs && nowMs < kept.atMs + keptMs)
      return kept.standing
    const standing = this.#standingOf(agent)
    this.forget(agent)
    // A certificate may expire at any moment.
    if (standing !== undefined)
      this.#kept.take(agent, () => ({ standing, revision: guard.revision, atMs: nowMs }))
    return standing
  }

  /** The gate of a stranger, if it had these roles. The caller decides whose word counts for them. */
  gateWithRoles(agent: AgentId, roles: readonly string[]): Gate | undefined {
    const facts = this.#factsDespiteExpiry(agent)
    const isCertified = facts.certificate.state !== 'unneeded' && facts.certifiedRoles !== undefined
    const isStranger = facts.trusted === undefined && !isCertified
    if (!isStranger || this.of(agent)?.refusal === 'certificate_revoked') return undefined
    const trusted = { by: 'introduction', roles } as const
    return this.#admit(agent, { ...facts, trusted }, 'on the word of the submitter of a job').gate
  }

  /** The gate of a stranger by its mesh pass, if that was valid at this time. */
  gateByPass(agent: AgentId, pass: Uint8Array, atMs: number): Gate | undefined {
    const membership = this.#parts.meshTrust?.key.check(agent, pass, atMs)
    const facts = this.#factsDespiteExpiry(agent)
    // An entry that an operator or an invitation has made has all the roles of its agent.
    const isStranger = facts.trusted === undefined || facts.trusted.by === 'configuration'
    if (!membership?.ok || !isStranger) return undefined
    if (this.of(agent)?.refusal === 'certificate_revoked') return undefined
    const trusted = { by: 'mesh', roles: membership.value.roles } as const
    return this.#admit(agent, { ...facts, trusted }, 'by a mesh pass in the journal of a job').gate
  }

  /** The roles of an agent in the trust store, unless it would be refused. It logs nothing. */
  rolesOf(agent: AgentId): readonly string[] | undefined {
    const decision = authorizePeer(this.#parts.factsOf(agent))
    return decision.isAdmitted ? decision.roles : undefined
  }

  /** Where a certificate gives no rights, its end takes none from what was signed earlier. */
  #factsDespiteExpiry(agent: AgentId): PeerFacts {
    const facts = this.#parts.factsOf(agent)
    const { certificate, certifiedRoles } = facts
    const hasExpired =
      certificate.state === 'refused' && certificate.fault === 'certificate_expired'
    return hasExpired && certifiedRoles === undefined
      ? { ...facts, certificate: { state: 'unneeded' } }
      : facts
  }

  #standingOf(agent: AgentId): PastStanding | undefined {
    const { certificates, known, clock } = this.#parts
    const latestFirst = [known?.get(agent), this.#carried.peek(agent)]
      .flatMap((credentials) => {
        const leaf = credentials?.chain[0] && decodeCertificate(credentials.chain[0])
        const counts = credentials && certificates?.peers.counts(credentials)
        return counts && leaf?.ok ? { credentials, leaf: leaf.value } : []
      })
      .sort((a, b) => b.leaf.notAfterMs - a.leaf.notAfterMs)
    // An earlier certificate never stands in for a later one that is refused.
    const [latest] = latestFirst
    if (latest === undefined || clock.wallMs() < latest.leaf.notAfterMs) return undefined
    const decided = certificates?.peers.authorizeExpired(agent, latest.credentials)
    if (decided?.isValid !== true) return decided && { refusal: decided.refusal.reason }
    const facts = this.#factsWith(agent, decided.certificate)
    const { gate, refusal } = this.#admit(agent, facts, 'by a certificate that has expired')
    return gate === undefined ? { refusal } : { gate, endMs: latest.leaf.notAfterMs }
  }

  #factsWith(agent: AgentId, { capabilities, leaf, path }: VerifiedCertificate): PeerFacts {
    const facts = this.#parts.factsOf(agent)
    const attested = leaf.extensions.has(attestationOid) && ({ isAttested: true } as const)
    const certificate = { state: 'valid', capabilities, expiresMs: Infinity, ...attested } as const
    const isUnshown = unshownKeyFaults.includes(facts.keyFault ?? '') && !isFipsMode()
    const certified = isUnshown ? certifiedKeyOf(path) : undefined
    const keyFault = certified
      ? postQuantumFault(this.#parts.postQuantum, { agent, key: certified.key, certified })
      : facts.keyFault
    return {
      ...facts,
      certificate,
      keyFault,
      withheldRoles: withheldRoles(this.#parts, certificate),
    }
  }

  #admit(agent: AgentId, facts: PeerFacts, how: string): { gate?: Gate; refusal: string } {
    const { judge, guard, audit } = this.#parts
    const decision = judge(agent, facts)
    if (!decision.isAdmitted) return { refusal: decision.reason }
    audit?.withoutSession(agent, how)
    return { gate: guard.gate(agent, decision), refusal: '' }
  }
}
