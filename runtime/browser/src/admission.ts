// Decides on peers like every other agent, with `authorizePeer` of guard. What a page knows of them is
// its trust store: it checks no certificates.

import {
  authorizePeer,
  type Gate,
  type Guard,
  type PeerDecision,
  type PeerFacts,
  type SecurityLog,
} from '@myelin/guard'
import type { AgentId, TrustEntry, TrustStore } from '@myelin/identity'
import type { Admission, Candidate } from '@myelin/session'

export interface PeerAuthorizerParts {
  readonly self: AgentId
  readonly trust: TrustStore
  readonly guard: Guard
  readonly log: SecurityLog
}

export class PeerAuthorizer {
  /** Trust that comes before the store's: of a join in progress, and of a visit. */
  readonly unstored = new Map<AgentId, TrustEntry>()
  readonly #parts: PeerAuthorizerParts

  constructor(parts: PeerAuthorizerParts) {
    this.#parts = parts
  }

  admit({ peer: { agent }, remoteAddress: detail }: Candidate): Admission {
    const decision = this.of(agent)
    if (decision.isAdmitted) return decision
    const { reason } = decision
    this.#parts.log.record({ kind: 'peer-refused', severity: 'warning', agent, reason, detail })
    return { isAdmitted: false, code: 'SESSION_NOT_TRUSTED' }
  }

  of(agent: AgentId): PeerDecision {
    const { self, trust, guard } = this.#parts
    const entry = this.unstored.get(agent) ?? trust.get(agent)
    const facts: PeerFacts = {
      isSelf: agent === self,
      block: guard.isBlocked(agent) ? 'blocked' : undefined,
      trusted: entry && { by: entry.source, roles: entry.roles },
      certificate: { state: 'unneeded' },
      certifiedRoles: [],
      hasLoan: guard.hasAccess(agent),
    }
    return authorizePeer(facts)
  }

  /** The gate for mail that comes by way of others. */
  gateOf(agent: AgentId): Gate | undefined {
    const decision = this.of(agent)
    return decision.isAdmitted ? this.#parts.guard.gate(agent, decision) : undefined
  }
}
