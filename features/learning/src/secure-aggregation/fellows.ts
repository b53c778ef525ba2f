// On whom a member of an aggregation can rely. The coordinator chooses the roster, so every member may be its own, add
// no noise and give away all secrets, unless the worker has named it as a fellow.
//
// With n members and a quorum of t, two quorums have 2t - n members in common. With fewer strangers than that, a
// fellow is in both. So only one list of those present is signed, and masks are removed only from the sum of all who
// are on it. These are t or more, but the coordinator can leave fellows out and keep every stranger.

import { err, ok, type Result } from '@myelin/base'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { fullGraphMembersMax } from '../limits.ts'
import { quorumOf } from '../quorum.ts'
import type { Roster } from './roster.ts'

/** A worker, and the others that it trusts. Without `fellows`, it relies on nobody. */
export interface Fellowship {
  readonly self: AgentId
  readonly fellows?: readonly AgentId[] | undefined
}

/** Returns how many members that keep to the rules are in every sum that has this worker in it, itself included. */
export function reliableMembers(
  { members }: Pick<Roster, 'members'>,
  { self, fellows }: Fellowship,
): Result<number, 'strangers_too_many'> {
  if (fellows === undefined) return ok(1)
  const known = new Set([self, ...fellows])
  const strangers = members.filter(({ publicKey }) => !known.has(agentIdOf(publicKey))).length
  // On a ring, a member has masks only with its neighbours, and the argument above does not hold.
  if (members.length > fullGraphMembersMax)
    return strangers === 0 ? ok(1) : err('strangers_too_many')
  const quorum = quorumOf(members.length)
  return strangers < 2 * quorum - members.length
    ? ok(quorum - strangers)
    : err('strangers_too_many')
}
