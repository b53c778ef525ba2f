// Who belongs to a cluster, and what it takes to remove a member.

import { faultyMax, type Membership, quorumOf } from '@myelin/consensus'
import type { RemainingPart } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { ClusterStatus } from './cluster-status.ts'

export const removedText = {
  says: 'this agent was removed from its cluster',
  mend: 'myelin cluster leave',
} as const

export function supersededText(by: string): { readonly says: string; readonly mend: string } {
  return {
    says: `the cluster has ended, because ${by} has recovered it as a new one`,
    mend: `run "myelin cluster leave", then "myelin cluster join --from ${by}", and add this agent there`,
  }
}

/** Voters, those that are about to leave, and learners. */
export function allMembers({ members }: { readonly members: Membership }): readonly AgentId[] {
  return [...new Set([...members.voters, ...members.outgoing, ...members.learners])] as AgentId[]
}

export const majorityOf = (voters: number): number => Math.floor(voters / 2) + 1

/** How many voters it takes to decide. */
export function quorumFor(tolerates: ClusterStatus['tolerates'], voters: number): number {
  return tolerates === 'lies' ? quorumOf(voters) : majorityOf(voters)
}

/** How many members may lie. */
export function faultyOf(status: Pick<ClusterStatus, 'members' | 'tolerates'>): number {
  return status.tolerates === 'lies' ? faultyMax(status.members.voters.length) : 0
}

/** Whether the other voters of Raft that can be reached are a majority of those that would remain. */
export function canGoOnWithout(
  node: string,
  { members, unreachable = [] }: ClusterStatus,
): boolean {
  const rest = members.voters.filter((one) => one !== node)
  return rest.filter((one) => !unreachable.includes(one)).length >= majorityOf(rest.length)
}

export function removalOf(peer: AgentId, status: ClusterStatus): RemainingPart {
  const part = { kind: 'cluster', command: `myelin cluster remove ${peer}` }
  if (status.tolerates !== 'lies') return part
  const first =
    status.members.voters.length > 4
      ? ''
      : 'first add a fifth member, or swap it for another agent with "myelin cluster add AGENT --replace"; '
  return { ...part, note: `${first}${faultyOf(status) + 1} members have to ask for each change` }
}
