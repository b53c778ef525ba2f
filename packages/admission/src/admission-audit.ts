// Puts admissions into the audit log, also those of peers that come without a session.

import type { Auditing } from '@myelin/audit'
import { securityRecord } from '@myelin/audit'
import { type Clock, RecentMap } from '@myelin/base'
import { type AgentId, type CapabilityMask, capabilityNames } from '@myelin/identity'
import type { Admission, Candidate } from '@myelin/session'

interface AdmissionAuditParts {
  readonly audit: Auditing
  readonly clock: Clock
  readonly isRequired: boolean
  /** Whether the peer's certificate was checked, so that its names may be recorded. */
  isVerified(candidate: Candidate): boolean
}

const recordedMax = 16_384

export class AdmissionAudit {
  readonly #parts: AdmissionAuditParts
  /** The peers whose admission this process has recorded. */
  readonly #recorded = new RecentMap<AgentId, true>(recordedMax)

  constructor(parts: AdmissionAuditParts) {
    this.#parts = parts
  }

  /** True if a peer may not be admitted, because a required log has stopped and lacks it. */
  refuses(agent: AgentId): boolean {
    const { audit, isRequired } = this.#parts
    return isRequired && audit.log?.stoppedBecause !== undefined && !this.#recorded.peek(agent)
  }

  /** Records the decision on a session, and may turn an admission into a refusal. */
  async session(candidate: Candidate, admission: Admission): Promise<Admission> {
    const { audit, isVerified } = this.#parts
    const final = await audit.decided(candidate, admission, isVerified(candidate))
    if (final.isAdmitted) this.#recorded.take(candidate.peer.agent, () => true)
    return final
  }

  /** Records a peer once, without waiting for the disk. */
  withoutSession(agent: AgentId, detail: string): void {
    if (this.#recorded.peek(agent)) return
    this.#recorded.take(agent, () => true)
    this.#record('peer-admitted', detail, agent).catch(() => this.#recorded.delete(agent))
  }

  /** Records nothing that could connect two visits. Rejects if a required log cannot be written. */
  visit(shown: CapabilityMask): Promise<void> {
    return this.#record('visit-admitted', capabilityNames(shown).join(' '))
  }

  #record(kind: string, detail: string, agent?: AgentId): Promise<void> {
    const { audit, clock } = this.#parts
    return audit.record(
      securityRecord({ kind, severity: 'info', agent, detail, atMs: clock.wallMs() }),
    )
  }
}
