// How a member of PBFT asks for other members. A wish names all of them, so it is void when they change.

import {
  ConsensusError,
  type MemberChange,
  type Membership,
  membershipOf,
  type PbftReplica,
} from '@myelin/consensus'
import { clusterFault } from './call-errors.ts'

/** How often a wish is made again because the members have made another change first. */
const repeatsMax = 8

export async function wishFor(
  replica: PbftReplica,
  changes: readonly MemberChange[],
  isWanted: (members: Membership) => boolean,
): Promise<void> {
  for (let repeats = 0; isWanted(membershipOf(replica.status.members)); repeats += 1)
    try {
      return await replica.changeMembers(membersAfter(replica.status.members, changes))
    } catch (error) {
      const isOvertaken = error instanceof ConsensusError && error.code === 'CONSENSUS_REFUSED'
      if (!isOvertaken || repeats === repeatsMax) throw error
    }
}

function membersAfter(
  before: readonly string[],
  changes: readonly MemberChange[],
): readonly string[] {
  const members = new Set(before)
  for (const { kind, node } of changes) {
    if (kind === 'learner') throw clusterFault('a cluster that tolerates lies has no learners')
    if (kind === 'voter') members.add(node)
    else if (kind === 'remove') members.delete(node)
  }
  if (members.size < 4)
    throw clusterFault(
      'a cluster that tolerates lies needs four members; add another one first, or swap two with "myelin cluster add AGENT --replace MEMBER"',
    )
  const leaving = before.filter((node) => !members.has(node)).length
  if (leaving > Math.floor((before.length - 1) / 3))
    throw clusterFault('too many members would leave at once; remove one after the other')
  return [...members]
}
