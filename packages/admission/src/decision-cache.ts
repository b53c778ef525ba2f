// Keeps the decisions on agents without a session until something changes, and logs each refusal once.

import { type Clock, RecentMap } from '@myelin/base'
import type { Gate, Guard, PeerDecision, Refused, SecurityLog } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { AdmissionAudit } from './admission-audit.ts'

interface CacheParts {
  readonly guard: Guard
  readonly clock: Clock
  readonly log: SecurityLog | undefined
  readonly audit?: AdmissionAudit | undefined
}

/** A decision, with what it depends on. */
interface Kept {
  readonly decision: PeerDecision
  readonly revision: number
  readonly isUnrecorded: boolean | undefined
  /** The clock can be set back. */
  readonly fromMs: number
  readonly untilMs: number
  readonly gate: Gate | undefined
}

const keptMax = 4096
/** Changes without an event, such as a list that expires, are noticed within this time. */
const keptMs = 60_000

export class DecisionCache {
  readonly #parts: CacheParts
  readonly #judge: (agent: AgentId) => PeerDecision
  readonly #kept = new RecentMap<AgentId, Kept>(keptMax)

  constructor(parts: CacheParts, authorizer: (agent: AgentId) => PeerDecision) {
    this.#parts = parts
    this.#judge = authorizer
  }

  delete(agent: AgentId): void {
    this.#kept.delete(agent)
  }

  of(agent: AgentId): Kept {
    const { guard, clock } = this.#parts
    const nowMs = clock.wallMs()
    const before = this.#kept.peek(agent)
    const isCurrent =
      before?.revision === guard.revision && nowMs >= before.fromMs && nowMs < before.untilMs
    const isUnrecorded = this.#parts.audit?.refuses(agent)
    if (isCurrent && before.isUnrecorded === isUnrecorded) return before
    const decision = this.#judge(agent)
    if (!decision.isAdmitted) this.#refuse(agent, decision, before?.decision)
    // Collecting the facts may have added an entry to the trust store. That is not a change.
    const { revision } = guard
    const { expiresMs = Number.POSITIVE_INFINITY } = decision.isAdmitted ? decision : {}
    const untilMs = Math.min(nowMs + keptMs, expiresMs)
    const gate = decision.isAdmitted ? guard.gate(agent, decision) : undefined
    const kept = { decision, revision, isUnrecorded, fromMs: nowMs, untilMs, gate }
    this.#kept.delete(agent)
    return this.#kept.take(agent, () => kept)
  }

  #refuse(agent: AgentId, { step, reason }: Refused, before: PeerDecision | undefined): void {
    if (before?.isAdmitted === false && before.reason === reason) return
    const detail = `by way of others: ${step}`
    this.#parts.log?.record({ kind: 'author-refused', severity: 'warning', agent, reason, detail })
  }
}
