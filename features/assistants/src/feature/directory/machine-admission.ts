// What the decision on a peer means for its assistants.

import { isLapse, type PeerDecision } from '@myelin/guard'

/**
 * `unknown` is also a member of the mesh that has not shown its pass since this agent started.
 * A `lapsed` certificate may be renewed, so its machine keeps what it has, but gets no new letters.
 * `shut-out` are removed and revoked agents, anonymous callers, and dark domains.
 */
export type MachineAdmission = 'admitted' | 'lapsed' | 'unknown' | 'shut-out'

export function admissionOf(decision: PeerDecision): MachineAdmission {
  if (decision.isAdmitted)
    return ['name', 'guest', 'visit'].includes(decision.by) ? 'shut-out' : 'admitted'
  // Such a block ends by itself, and nothing passes while it lasts.
  if (decision.reason === 'blocked') return 'admitted'
  if (isLapse(decision.reason)) return 'lapsed'
  const isUnknown = decision.step === 'trust' || decision.reason === 'certificate_missing'
  return isUnknown ? 'unknown' : 'shut-out'
}
