// Applies the agent's policy to the messages of a group, as a session would.

import type { FeatureHost } from '@myelin/feature'
import { isLapse } from '@myelin/guard'
import type { GroupParts } from '../ports.ts'
import { groupFrameType } from './names.ts'

type Policy = NonNullable<GroupParts['hears']>

/**
 * A sender that this agent has never met has the rights of the member that forwards its message,
 * unless `objects` has a reason against it.
 */
export function memberPolicy(
  host: FeatureHost,
  objects: NonNullable<GroupParts['objects']>,
): Policy {
  const policy: Policy = (member, type, bytes, forwarding) => {
    const verdict = host.judge.gateOf(member)?.incoming(type ?? groupFrameType, bytes)
    if (verdict === 'rate-limited' || verdict === 'expired') return 'later'
    if (verdict !== undefined) return verdict === 'allowed'
    const found = host.judge.of(member)
    if (found.isAdmitted) return 'later'
    const isUnmet = found.reason === 'not_trusted' || found.reason === 'certificate_missing'
    if (isUnmet && forwarding !== undefined && objects(forwarding.sender) === undefined)
      return policy(forwarding.by, type, bytes)
    if (found.step === 'certificate' || isLapse(found.reason)) return 'later'
    // The member was trusted when its frame came. A command may lack the settings that vouch for it.
    return found.reason === 'not_trusted' && 'later'
  }
  return policy
}
