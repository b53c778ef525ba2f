// What a node does while it leads, for one term: it takes proposals, commits what a majority has, confirms reads, changes
// the members and hands over to another node.

import { entryBytes } from './log.ts'
import { livesKept } from './lost-log.ts'
import {
  changeMembership,
  isJoint,
  isVoter,
  type MembersChange,
  type Membership,
  type NodeId,
} from './membership.ts'
import type {
  Draft,
  Entry,
  EntryContent,
  Message,
  MessageOf,
  ReadId,
  ReadState,
} from './messages.ts'
import type { Progress } from './progress.ts'
import { committedIndex, voteOutcome } from './quorum.ts'
import { PendingReads } from './reads.ts'
import { Replication, type ReplicationParts } from './replication.ts'

export type ProposalFault =
  | 'raft_no_leader'
  | 'raft_transferring'
  | 'raft_overloaded'
  | 'raft_removed'

export interface LeaderParts extends ReplicationParts {
  readonly term: number
  /** Sends what promises that entries are on the disk. */
  sendAfterSave(draft: Draft): void
  /** A read of this node is confirmed. */
  readConfirmed(state: ReadState): void
}

export class Leadership {
  readonly #parts: LeaderParts
  readonly #replication: Replication
  readonly #reads = new PendingReads()
  /** Reads that came before the leader had committed something in its term. */
  #earlyReads: MessageOf<'read'>[] = []
  #members: Membership
  /** The node to which this one is handing over. */
  transferTo: NodeId | undefined
  /** No further change of members is accepted until this index is applied. */
  #changeIndex: number
  #uncommittedBytes = 0
  #sinceAttendance = 0
  #sinceHeartbeat = 0

  constructor(parts: LeaderParts, members: Membership) {
    this.#parts = parts
    this.#members = members
    this.#replication = new Replication(parts, members)
    const own = this.progressOf(parts.id)
    own?.become('replicate')
    if (own !== undefined) own.isActive = true
    // There may be a change of members in the log that this node does not know to be committed.
    this.#changeIndex = parts.log.last.index
    this.#add([{ kind: 'empty' }])
    this.#replication.sendToAll()
  }

  progressOf(node: NodeId): Progress | undefined {
    return this.#replication.of(node)
  }

  /** Returns false if the leader has lost its majority and has to step down. */
  tick(): boolean {
    const { electionTicks, heartbeatTicks, checkQuorum } = this.#parts.options
    this.#sinceAttendance += 1
    if (this.#sinceAttendance >= electionTicks) {
      this.#sinceAttendance = 0
      if (checkQuorum && !this.#replication.takeAttendance(this.#members)) return false
      // The other node does not take over, so this one goes on.
      this.transferTo = undefined
      this.#endJoint()
    }
    this.#replication.tick()
    this.#sinceHeartbeat += 1
    if (this.#sinceHeartbeat >= heartbeatTicks) {
      this.#sinceHeartbeat = 0
      this.#replication.sendHeartbeats(this.#reads.last?.round)
    }
    return true
  }

  step(message: Message): void {
    if (message.kind === 'propose') this.propose(message.contents)
    else if (message.kind === 'read') this.read(message)
    else if (message.kind === 'transfer') this.handOver(message.node)
    const progress = this.progressOf(message.from)
    if (progress === undefined) return
    if (message.kind === 'lost') this.#regain(message, progress)
    // What a node has said before it lost its log holds no longer.
    if (!progress.counts) return
    if (message.kind === 'append-answer') {
      progress.isActive = true
      if (message.hint === undefined) this.#confirmed(message, progress)
      else this.#replication.refused(message, progress)
    } else if (message.kind === 'heartbeat-answer') {
      progress.isActive = true
      progress.isPaused = false
      if (progress.match < this.#parts.log.last.index || progress.state === 'probe')
        this.#replication.sendTo(message.from)
      if (message.read !== undefined) this.#readConfirmed(message.read, message.from)
    }
  }

  propose(contents: readonly EntryContent[]): ProposalFault | undefined {
    const { id, log } = this.#parts
    if (this.progressOf(id) === undefined) return 'raft_removed'
    if (this.transferTo !== undefined) return 'raft_transferring'
    let { index } = log.last
    const accepted = contents.map((content): EntryContent => {
      index += 1
      if (content.kind !== 'members') return content
      // Only one change at a time, or two majorities could decide without each other.
      if (!this.#mayChange(content.change)) return { kind: 'empty' }
      this.#changeIndex = index
      return content
    })
    if (!this.#add(accepted)) return 'raft_overloaded'
    this.#replication.sendToAll()
    return undefined
  }

  read(message: MessageOf<'read'>): ProposalFault | undefined {
    const { id, log, options, term } = this.#parts
    if (this.#reads.count + this.#earlyReads.length >= options.readsMax) return 'raft_overloaded'
    // Before that, the leader may not know what is committed.
    if (log.termAt(log.committed) !== term) {
      this.#earlyReads.push(message)
      return undefined
    }
    if (options.reads === 'lease') this.#answerRead(message, log.committed)
    else {
      const round = this.#reads.add(message, log.committed)
      // A lone voter is a majority.
      if (!this.#readConfirmed(round, id)) this.#replication.sendHeartbeats(round)
    }
    return undefined
  }

  handOver(node: NodeId): void {
    const { id, log, send } = this.#parts
    const progress = this.progressOf(node)
    if (node === id || !isVoter(this.#members, node) || !progress?.counts) return
    if (this.transferTo === node) return
    this.transferTo = node
    // It has to succeed within one election, or the leader goes on.
    this.#sinceAttendance = 0
    if (progress.match === log.last.index) send({ kind: 'take-over', to: node })
    else this.#replication.sendTo(node)
  }

  /** Entries were applied, so others can take their place. */
  applied(entries: readonly Entry[]): void {
    const bytes = entries.reduce((sum, entry) => sum + entryBytes(entry), 0)
    this.#uncommittedBytes = Math.max(0, this.#uncommittedBytes - bytes)
    this.#endJoint()
  }

  adopt(members: Membership): void {
    this.#members = members
    this.#replication.adopt(members)
    if (!isVoter(members, this.#parts.id)) return
    // A majority of fewer nodes may have more.
    this.#replication.sendToAll({ ifAny: !this.#commit() })
    if (this.transferTo !== undefined && !isVoter(members, this.transferTo))
      this.transferTo = undefined
  }

  #confirmed({ from, index }: MessageOf<'append-answer'>, progress: Progress): void {
    const { id, log, send } = this.#parts
    // Nobody can have more of this term than its leader.
    if (index > log.last.index || !this.#replication.confirmed(index, progress)) return
    if (this.#commit()) this.#replication.sendToAll()
    else if (from !== id && progress.needsCommit(log.committed)) this.#replication.sendTo(from)
    // There is room in the window again.
    if (from !== id) while (this.#replication.sendTo(from, { ifAny: true }));
    if (from === this.transferTo && progress.match === log.last.index)
      send({ kind: 'take-over', to: from })
  }

  /** Brings a node that has lost its log to the point from which it counts again (lost-log.ts). */
  #regain({ from, life, index }: MessageOf<'lost'>, progress: Progress): void {
    const { log, send } = this.#parts
    // Nobody can have more of this term than its leader.
    if (index > log.last.index) return
    const before = progress.regaining
    // A late message of an earlier life would shut the node out again, and it would not notice.
    if (before?.isDone === true && before.life !== life && before.earlier.includes(life)) return
    progress.isActive = true
    if (progress.regaining?.life !== life) {
      if (!this.#add([{ kind: 'empty' }])) return
      const earlier = before === undefined ? [] : [...before.earlier, before.life].slice(-livesKept)
      progress.regaining = { life, earlier, entry: log.last.index, isDone: false }
      progress.restart(index)
      this.#replication.sendToAll()
    } else if (index > progress.match && index >= progress.snapshotIndex) {
      progress.restart(index)
      this.#replication.sendTo(from, { ifAny: true })
    }
    const { entry } = progress.regaining
    if (index < entry || log.committed < entry) return
    progress.regaining.isDone = true
    send({ kind: 'regained', to: from, life })
    if (this.#commit()) this.#replication.sendToAll()
  }

  /** Returns true if more is committed than before. */
  #commit(): boolean {
    const { log, term } = this.#parts
    const index = committedIndex(this.#members, (node) => {
      const progress = this.progressOf(node)
      return progress?.counts ? progress.match : undefined
    })
    // Entries of earlier terms are committed only with one of this term (Raft, figure 8).
    const isOwn = Number.isFinite(index) && log.termAt(index) === term
    if (!isOwn || !log.commitTo(index)) return false
    for (const read of this.#earlyReads.splice(0)) this.read(read)
    return true
  }

  #mayChange(change: MembersChange): boolean {
    if (this.#changeIndex > this.#parts.log.applied) return false
    return changeMembership(this.#members, change).ok
  }

  /** Leaves a joint membership that ends by itself, as soon as all nodes can know of it. */
  #endJoint(): void {
    const isDue = this.#members.isAutomatic && this.#parts.log.applied >= this.#changeIndex
    if (!isDue || !isJoint(this.#members)) return
    this.propose([{ kind: 'members', change: { changes: [], transition: 'auto' } }])
  }

  #add(contents: readonly EntryContent[]): boolean {
    const { id, log, options, sendAfterSave, term } = this.#parts
    const bytes = contents.reduce((sum, content) => sum + entryBytes({ content }), 0)
    const isFull = this.#uncommittedBytes + bytes > options.uncommittedBytesMax
    if (this.#uncommittedBytes > 0 && bytes > 0 && isFull) return false
    this.#uncommittedBytes += bytes
    const { index } = log.last
    log.append(contents.map((content, i) => ({ term, index: index + 1 + i, content })))
    // The leader counts as one of the majority when the entries are on its disk.
    sendAfterSave({ kind: 'append-answer', to: id, index: log.last.index })
    return true
  }

  /** Returns whether a majority has confirmed the read. */
  #readConfirmed(round: ReadId, by: NodeId): boolean {
    const pending = this.#reads.confirm(round, by)
    if (pending === undefined) return false
    const hasConfirmed = (node: NodeId) => pending.confirmedBy.has(node) || undefined
    if (voteOutcome(this.#members, hasConfirmed) !== 'won') return false
    for (const { request, index } of this.#reads.takeUpTo(pending)) this.#answerRead(request, index)
    return true
  }

  #answerRead({ read, from: to }: MessageOf<'read'>, index: number): void {
    const { id, readConfirmed, send } = this.#parts
    if (to === id) readConfirmed({ read, index })
    else send({ kind: 'read-answer', to, read, index })
  }
}
