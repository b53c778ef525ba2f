// Tells an assistant whose leases could not be looked at.

import { showAge } from '../../framing.ts'
import type { Unseen } from './lease-survey.ts'

const namedMax = 5

export interface Gaps {
  readonly unseen: readonly Unseen[]
  /** Owners who may work in the project are not accepted. Their names are not for a model to read. */
  readonly hasUnaccepted: boolean
  readonly isRecordLacking?: boolean
}

/** Empty if nothing is missing. */
export function unseenNote(
  { unseen, hasUnaccepted, isRecordLacking }: Gaps,
  nowMs: number,
): string {
  const warnings = [
    unseen.length > 0 && machinesNote(unseen, nowMs),
    isRecordLacking &&
      'Warning: the cluster does not answer, so leases of its members may be missing.',
    hasUnaccepted &&
      'Warning: the leases of another owner do not count until your owner accepts them in "myelin dashboard".',
  ]
  return warnings.filter(Boolean).join(' ')
}

function machinesNote(unseen: readonly Unseen[], nowMs: number): string {
  const named = unseen.slice(0, namedMax).map(({ machine: { label, seenMs }, why }) => {
    const texts = {
      away: `${label} (away, last heard ${showAge(nowMs - seenMs)} ago)`,
      silent: `${label} (does not answer)`,
      unaccepted: `${label} (has not accepted your owner)`,
      behind: `machines that only ${label} knows`,
    }
    return texts[why]
  })
  const more = unseen.length > namedMax ? ` and ${unseen.length - namedMax} more` : ''
  return `Warning: cannot see the leases of ${named.join(', ')}${more}. An assistant there may hold the same files.`
}
