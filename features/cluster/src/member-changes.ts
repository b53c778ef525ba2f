// Changes the members of a cluster, or its leader, without costing its quorum. A new member of Raft is a
// learner until it has caught up (Ongaro 2014, §4.2.1). PBFT has no learners, so there it has to show
// that it waits.

import { type Clock, describeError, sleep } from '@myelin/base'
import { type MemberChange, type Membership, nodesOf } from '@myelin/consensus'
import { NodeError } from '@myelin/feature'
import { parseAgentId } from '@myelin/identity'
import { clusterFault } from './call-errors.ts'
import type { ClusterCore } from './cluster-core.ts'
import { quorumFor } from './cluster-members.ts'
import { answersMs, electionMs, rollMs, silenceMs, transferMs } from './limits.ts'
import type { Presence, PresenceParts } from './member-presence.ts'

export interface MemberChangesParts extends Pick<PresenceParts, 'ask' | 'requireStanding'> {
  readonly id: string
  readonly core: ClusterCore
  readonly presence: Presence
  readonly clock: Clock
  unreachable(): readonly string[]
  isRemoved(): boolean
}

const changeKinds: readonly unknown[] = ['voter', 'learner', 'remove', 'update']

export class MemberChanges {
  readonly #parts: MemberChangesParts

  constructor(parts: MemberChangesParts) {
    this.#parts = parts
  }

  /** Throws `NODE_CLUSTER` if a new member is not there, or if too few voters would be. */
  async change(wanted: readonly MemberChange[]): Promise<void> {
    const { id, core, presence } = this.#parts
    const isRaft = core.status.tolerates === 'crashes'
    for (const change of wanted) checkChange(change)
    if (isRaft) await core.read()
    const members = nodesOf(core.status.members)
    const changes = wanted.filter(({ node }) => members.includes(node) || parseAgentId(node).ok)
    this.#requireQuorumAfter(changes)
    const { voters } = core.status.members
    const newcomers = changes.flatMap(({ kind, node }) => {
      const isLearning = isRaft && kind === 'learner' && !members.includes(node)
      return node !== id && (isLearning || (kind === 'voter' && !voters.includes(node)))
        ? [node]
        : []
    })
    const learners = isRaft ? newcomers.filter((node) => !members.includes(node)) : []
    // Another call may add the same agent, which must not become a learner again.
    for (const node of learners)
      await core.changeMembers([{ kind: 'learner', node }], (now) => !nodesOf(now).includes(node))
    try {
      const faults = await Promise.all(newcomers.map((node) => presence.faultOf(node)))
      const fault = faults.find((one) => one !== undefined)
      if (fault !== undefined) throw clusterFault(fault)
      await this.#awaitQuorumAfter(changes)
      await core.changeMembers(changes, () => this.#isWanted(changes))
    } catch (error) {
      if (!(error instanceof NodeError) || this.#parts.isRemoved()) throw error
      throw clusterFault(`${error.message}${await this.#takeBack(learners)}`)
    }
  }

  /** Whether the voters that a change would leave can decide. Without a quorum now, nothing is worse. */
  mayBecome({ voters }: Pick<Membership, 'voters'>): boolean {
    const unreachable = this.#parts.unreachable()
    const hasQuorum = (some: readonly string[]) =>
      some.filter((one) => !unreachable.includes(one)).length >= this.#quorumOf(some)
    return hasQuorum(voters) || !hasQuorum(this.#parts.core.status.members.voters)
  }

  /** Resolves when the member leads. Throws `NODE_CLUSTER` if it cannot, or does not in time. */
  async transfer(to: string): Promise<void> {
    const { id, core, clock, presence, requireStanding } = this.#parts
    const refuse = (why: string) => clusterFault(`${to} cannot lead, because ${why}`)
    if (core.status.tolerates === 'lies') return core.transfer(to)
    await core.read()
    const { members, leader } = core.status
    if (leader === to) return
    if (members.learners.includes(to))
      throw refuse('it is a learner; first make it a voter with "myelin cluster add"')
    if (!members.voters.includes(to)) throw refuse('it is no member of the cluster')
    // The leader takes no proposals while it waits for the other one.
    const asked = to === id ? [] : [to]
    const there = await presence.whoIsThere(
      asked,
      (some) => some.length === asked.length,
      silenceMs,
    )
    if (there.length < asked.length) throw refuse('it does not answer')
    const endMs = clock.monotonicMs() + transferMs
    for (let dueMs = 0; core.status.leader !== to; await sleep(clock, answersMs / 100)) {
      const nowMs = clock.monotonicMs()
      requireStanding()
      if (nowMs > endMs)
        throw clusterFault(
          `${to} has not taken the lead in ${transferMs / 1000} s; "myelin cluster status" at the leader shows whether it lags`,
        )
      if (nowMs < dueMs) continue
      dueMs = nowMs + electionMs
      core.transfer(to)
    }
  }

  /** The leader tells a removed member nothing more, so one that removes itself has to ask. */
  #isWanted(changes: readonly MemberChange[]): boolean {
    const { id, core, ask, isRemoved, requireStanding } = this.#parts
    const isLeaving = changes.some(({ kind, node }) => kind === 'remove' && node === id)
    const { leader, members } = core.status
    // It has seen the first half of a change of several members.
    if (isLeaving && (changes.length === 1 || members.outgoing.includes(id)) && isRemoved())
      return false
    if (leader !== undefined && leader !== id) ask(leader)
    requireStanding()
    this.#requireQuorumAfter(changes)
    return true
  }

  /** A member that has just gone does not count as unreachable yet, so the voters are asked. */
  async #awaitQuorumAfter(changes: readonly MemberChange[]): Promise<void> {
    const { id, core, presence } = this.#parts
    const after = this.#votersAfter(changes)
    if (`${after}` === `${core.status.members.voters}`) return
    const others = after.filter((one) => one !== id)
    const needed = this.#quorumOf(after) - (after.length - others.length)
    // After that time, the leader has told this agent whom it misses.
    await presence.whoIsThere(others, ({ length }) => length >= needed, silenceMs + 2 * rollMs)
    this.#requireQuorumAfter(changes)
  }

  #requireQuorumAfter(changes: readonly MemberChange[]): void {
    const voters = this.#votersAfter(changes)
    if (voters.length === 0)
      throw clusterFault(
        'nothing has changed, because no voter would be left; "myelin cluster leave" at the last member ends the cluster',
      )
    if (this.mayBecome({ voters })) return
    const missing = this.#parts.unreachable().filter((one) => voters.includes(one))
    throw clusterFault(
      `the voters have not changed, because no quorum would be left; first start or remove ${missing.join(', ')}`,
    )
  }

  #votersAfter(changes: readonly MemberChange[]): readonly string[] {
    const after = new Set(this.#parts.core.status.members.voters)
    for (const { kind, node } of changes)
      if (kind === 'voter') after.add(node)
      else if (kind !== 'update') after.delete(node)
    return [...after]
  }

  #quorumOf(voters: readonly string[]): number {
    return quorumFor(this.#parts.core.status.tolerates, voters.length)
  }

  /** Resolves with the rest of the error message. */
  async #takeBack(learners: readonly string[]): Promise<string> {
    const { core } = this.#parts
    try {
      for (const node of learners)
        await core.changeMembers([{ kind: 'remove', node }], (now) => now.learners.includes(node))
      return ''
    } catch (error) {
      return `; it is still a learner, which "myelin cluster remove" ends (${describeError(error)})`
    }
  }
}

/** No member could read a log with such a change in it. */
function checkChange({ kind, node }: MemberChange): void {
  if (!changeKinds.includes(kind) || typeof node !== 'string')
    throw clusterFault('a change has a "node", and the "kind" voter, learner or remove')
  if ((kind === 'voter' || kind === 'learner') && !parseAgentId(node).ok)
    throw clusterFault('a new member is named by the id of its agent')
}
