// How a member goes without harm to the others, and when one may go on without them.

import { type Clock, describeError, withDeadline } from '@myelin/base'
import { ConsensusError, isAtLeast } from '@myelin/consensus'
import type { RemainingParts } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { clusterFault } from '../call-errors.ts'
import {
  allMembers,
  canGoOnWithout,
  removalOf,
  removedText,
  supersededText,
} from '../cluster-members.ts'
import type { ClusterStore, OwnCopy } from '../cluster-store.ts'
import { electionMs } from '../limits.ts'

export interface Departing {
  readonly store: ClusterStore
  readonly id: AgentId
  readonly clock: Clock
}

export const forceIt = 'or leave without the others: myelin cluster leave --force'

/** Resolves when no other member counts this agent. Rejects if that cannot be had. */
export async function depart(departing: Departing): Promise<void> {
  const { store, id } = departing
  const removal = [{ kind: 'remove', node: id }] as const
  const { copy } = store
  if (copy === undefined) return void (await store.changeMembers(removal))
  await copy.askAll()
  let status = await store.status()
  if (status.isRemoved === true || status.supersededBy !== undefined) return
  const members = allMembers(status)
  if (!status.isRecovering && (!members.includes(id) || members.length === 1)) return
  // It has founded a cluster with agents that are all in another one.
  if (status.id === undefined && status.foreign?.length === members.length - 1) return
  if (status.tolerates === 'lies') {
    if (members.length > 4) return void (await store.changeMembers(removal))
    const mend = `at two members, run "myelin cluster add AGENT --replace ${id}" first`
    throw clusterFault(`a cluster that tolerates lies needs four members; ${mend}`)
  }
  await copy.read()
  const answers = await copy.askAll()
  status = await store.status()
  const isSole = status.members.voters.every((one) => one === id)
  if (isSole) throw clusterFault('this agent is the only voter; remove the learners, or add one')
  if (!canGoOnWithout(id, status))
    throw clusterFault('the others would have no majority; start or remove the missing members')
  if (status.leader === id) await handOver(departing, [...answers.keys()])
  await store.changeMembers(removal)
}

/** Spares the others an election. Voters that have just answered come first. */
async function handOver({ store, id, clock }: Departing, near: readonly string[]): Promise<void> {
  const { members, matches } = await store.status()
  const rank = (one: string) => (near.includes(one) ? 2 : 1) * (1 + (matches.get(one) ?? 0))
  const [next] = members.voters.filter((one) => one !== id).sort((a, b) => rank(b) - rank(a))
  if (next === undefined) return
  const what = 'the handover'
  await withDeadline(store.transfer(next), { clock, timeoutMs: electionMs, what }).catch(() => {})
}

/** Removes a peer if this agent can do so alone, and the others can go on. */
export async function forgetMember(
  { store, clock }: Departing,
  peer: AgentId,
  mayEnd: boolean,
): Promise<RemainingParts> {
  const status = await store.status()
  const isOut = status.isRemoved === true || status.supersededBy !== undefined
  if (isOut || !allMembers(status).includes(peer)) return { remaining: [], unchecked: [] }
  const part = removalOf(peer, status)
  const listed = (note?: string, command?: string) => ({
    remaining: [{ ...part, ...(command && { command }), ...(note && { note }) }],
    unchecked: [],
  })
  if (status.tolerates === 'lies') return listed()
  const { at, leader, members } = status
  if (at === undefined && members.voters.includes(peer) && members.voters.length === 2)
    return listed(
      'the cluster has stopped: two voters decide only together',
      'myelin cluster recover',
    )
  if (!mayEnd) return listed()
  if (at === undefined && !canGoOnWithout(peer, status))
    return listed('the others would have no majority; start the missing members first')
  if (leader === peer) return listed('it leads the cluster, so run this at another member')
  try {
    const removing = store.changeMembers([{ kind: 'remove', node: peer }])
    await withDeadline(removing, { clock, timeoutMs: electionMs, what: 'its removal' })
  } catch (error) {
    // If the peer leads, or is elected later, this agent hears of no leader any more.
    const mend = 'if the peer leads by now, run this at another member'
    return listed(`it may still take effect: ${describeError(error)}; ${mend}`)
  }
  const note = at === undefined ? {} : { note: `change the password of ${at}, too` }
  return { remaining: [], unchecked: [], ended: [{ kind: 'cluster', ...note }] }
}

/** Throws unless the cluster is without a quorum, and no member that answers has a better copy. */
export async function checkRecovery(
  { store, id }: Departing,
  copy: OwnCopy,
  isForced: boolean,
): Promise<void> {
  const hasQuorum = 'the cluster has a quorum; remove lost members with "myelin cluster remove"'
  const isRead = await copy.read().then(
    () => true,
    (error) => {
      if (error instanceof ConsensusError && error.code === 'CONSENSUS_CLOSED') throw error
      return false
    },
  )
  if (isRead) throw clusterFault(hasQuorum)
  const answers = [...(await copy.askAll())]
  const status = await store.status()
  if (status.isRemoved === true) throw clusterFault(`${removedText.says}; run: ${removedText.mend}`)
  if (!allMembers(status).includes(id)) throw clusterFault('this agent has no copy to recover from')
  if (status.leader !== undefined && status.tolerates === 'crashes') throw clusterFault(hasQuorum)
  if (isForced) return
  const refuse = (why: string) => clusterFault(`${why}; or pass --force to use this copy anyway`)
  if (status.supersededBy !== undefined) {
    const { says, mend } = supersededText(status.supersededBy)
    throw refuse(`${says}; ${mend}`)
  }
  for (const [member, { standing, isLed, isHeir, last }] of answers) {
    if (standing === 'superseded' || (isHeir && member < id && isAtLeast(last, copy.last)))
      throw refuse(`${member} recovers the cluster already; leave, and join it there`)
    if (isLed)
      throw refuse(`${member} has a leader, so the cluster has a quorum; restore the network`)
    if (!isAtLeast(copy.last, last)) throw refuse(`${member} has a later copy; recover there`)
  }
}
