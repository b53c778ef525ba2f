// Says what an operator can do about a message that the roles of a peer do not allow.

import { type CapabilityMask, hasCapabilities } from '@myelin/identity'
import { allows, audienceRoles, type Direction, maskOf, type Policy } from './policy.ts'

export interface RefusedMessage {
  readonly agent: string
  readonly roles: readonly string[]
  /** `audience` means that the peer would receive it without being addressed. */
  readonly way: Direction | 'audience'
  readonly type: string
  readonly resource: string | undefined
  readonly required: CapabilityMask
}

/** Suggests the first role of the policy that fits. Undefined if the peer has one already. */
export function missingRole(
  policy: Policy,
  { agent, roles, way, type, resource, required }: RefusedMessage,
): string | undefined {
  const direction = way === 'audience' ? 'receives' : way
  const all = Object.keys(policy)
  const fitting = (way === 'audience' ? audienceRoles(policy, all, type) : all).filter(
    (role) =>
      allows(policy, [role], direction, type, resource) &&
      hasCapabilities(maskOf(policy, [role]), required),
  )
  if (fitting.some((role) => roles.includes(role))) return undefined
  // A prefix such as `mesh-*` gives more than the role that is meant for the type.
  const isMeant = (role: string): boolean =>
    role !== 'member' && [type, '*'].some((one) => policy[role]?.[direction].includes(one))
  const role = fitting.find(isMeant) ?? fitting[0]
  if (role === undefined) {
    const isOfTopics = way === 'audience' || resource?.startsWith('topic/') === true
    const key = direction === 'sends' ? 'publishes' : 'subscribes'
    return `no role of the policy allows that; name it in "${direction}"${isOfTopics ? `, or set "${key}"` : ''}`
  }
  return `the role ${role} is missing; to grant it, run: myelin trust add ${agent} --add-role ${role}`
}
