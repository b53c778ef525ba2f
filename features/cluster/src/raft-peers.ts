// Whose frames a member of Raft takes. One that was away, has lost its log or waits to be added may
// not know the leader of today. So when an unknown peer writes, it asks the members that it knows,
// and believes the leader that they name.
//
//   question   f0
//   answer     f1 · the id of the leader

import { concatBytes, utf8Decode, utf8Encode } from '@myelin/base'
import { type Message, nodesOf, type ReplicaStatus } from '@myelin/consensus'
import { parseAgentId } from '@myelin/identity'
import { InviterPoll, type InviterPollParts } from './inviter-poll.ts'
import { leaderQuestionMs } from './limits.ts'

const frameKinds = { question: 0xf0, answer: 0xf1 } as const

export interface RaftPeersParts extends Omit<InviterPollParts, 'members'> {
  status(): Pick<ReplicaStatus, 'members' | 'leader' | 'isRecovering'>
  /** Who may add this agent. Undefined leaves that to a poll of its peers. */
  readonly inviters: readonly string[] | undefined
  /** The members before the log was lost. Undefined if they were not noted. */
  readonly lastMembers: readonly string[] | undefined
}

export class RaftPeers {
  readonly #parts: RaftPeersParts
  readonly #poll: InviterPoll
  /** The leader that each known member has named. It counts until the members change here. */
  readonly #leaders = new Map<string, string>()
  #members: ReplicaStatus['members'] | undefined
  #askedMs = Number.NEGATIVE_INFINITY

  constructor(parts: RaftPeersParts) {
    this.#parts = parts
    this.#poll = new InviterPoll({ ...parts, members: () => nodesOf(parts.status().members) })
  }

  /** Whether the frames of a peer count. If not, they may when the members have answered. */
  admits(peer: string): boolean {
    const { id, clock, send } = this.#parts
    const known = this.#known()
    if (known === undefined) return this.#poll.admits(peer)
    if (known.includes(peer)) return true
    if ([...this.#leaders.values()].includes(peer)) return true
    if (clock.monotonicMs() - this.#askedMs < leaderQuestionMs) return false
    this.#askedMs = clock.monotonicMs()
    for (const member of known) if (member !== id) send(member, Uint8Array.of(frameKinds.question))
    return false
  }

  /** Takes a question or an answer. Returns false for any other frame. */
  take(from: string, frame: Uint8Array): boolean {
    if (frame[0] === frameKinds.question) {
      const { members, leader } = this.#parts.status()
      if (leader !== undefined && nodesOf(members).includes(from))
        this.#parts.send(from, concatBytes(Uint8Array.of(frameKinds.answer), utf8Encode(leader)))
      return true
    }
    if (frame[0] !== frameKinds.answer) return this.#poll.take(from, frame)
    if (this.#known()?.includes(from) !== true) return true
    const leader = parseAgentId(utf8Decode(frame.subarray(1)) ?? '')
    if (leader.ok) this.#leaders.set(from, leader.value)
    return true
  }

  /** An agent without members begins with a snapshot, of a cluster that has both it and the sender. */
  mayBeginWith(message: Message): boolean {
    if (message.kind !== 'append' && message.kind !== 'snapshot') return true
    if (nodesOf(this.#parts.status().members).length > 0) return true
    if (message.kind === 'append') return message.before.index > 0
    const nodes = nodesOf(message.snapshot.members)
    return nodes.includes(message.from) && nodes.includes(this.#parts.id)
  }

  /** Undefined if nothing says who the members are. */
  #known(): readonly string[] | undefined {
    const { status, inviters, lastMembers } = this.#parts
    const { members, isRecovering } = status()
    if (members !== this.#members) this.#leaders.clear()
    this.#members = members
    const nodes = nodesOf(members)
    if (nodes.length > 0) return nodes
    return isRecovering ? lastMembers : inviters
  }
}
