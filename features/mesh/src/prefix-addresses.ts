// Makes addresses of the prefixes of hierarchical names: `acme/east` stands for the nearest member
// below it. The choice stays until that member fails or leaves, so that messages keep their order.

import { RecentMap } from '@myelin/base'
import type { AgentTopology } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { Member } from '@myelin/overlay'
import { isLiving } from '@myelin/overlay/basics'
import type { MemberList } from './agent-topology.ts'

const prefixesMax = 1_024

export interface PrefixParts {
  readonly mesh: MemberList
  readonly topology: Pick<AgentTopology, 'routes'>
  /** True if an agent would accept a session with this one. */
  canCall(id: AgentId): boolean
  /** With a bounded view: the members that a lookup of the prefix has found, the nearest first. */
  readonly below?: ((prefix: string) => readonly Member[]) | undefined
}

/** Returns a function that finds the member for a prefix, or undefined if none is below it. */
export function prefixAddresses(parts: PrefixParts): (prefix: string) => AgentId | undefined {
  const { mesh, topology, canCall, below } = parts
  const chosen = new RecentMap<string, AgentId>(prefixesMax)
  return (prefix) => {
    const found = below?.(prefix)
    const isBelow = (id: AgentId | undefined) => {
      const member = id && (mesh.member(id) ?? found?.find(({ agent }) => agent === id))
      return (
        member !== undefined &&
        isLiving(member) &&
        member.name.startsWith(`${prefix}/`) &&
        canCall(member.agent)
      )
    }
    const known = chosen.peek(prefix)
    if (isBelow(known)) return known
    chosen.delete(prefix)
    // The routes are in the order of their length.
    const all = (found?.map(({ agent }) => agent) ?? [...topology.routes().keys()]).filter(isBelow)
    const nearest = all.find((id) => mesh.member(id)?.state !== 'suspect') ?? all[0]
    return nearest && chosen.take(prefix, () => nearest)
  }
}
