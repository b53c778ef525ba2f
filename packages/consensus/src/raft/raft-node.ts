// One node of a Raft cluster (Ongaro and Ousterhout 2014; Ongaro's thesis for the rest). Pure: time
// comes in as ticks, messages come in by `step`, and `ready` returns what has to be done:
//
//   1. Save `snapshot`, `hardState` and `entries`. Send `messages` at the same time.
//   2. When that is on disk, call `saved`, and send `afterSave`.
//   3. Apply `committed`, and call `applied`.
//
// The next `ready` need not wait for any of this, so the disk, the network and the state machine
// work at the same time. What is saved must stay in order: after a loss of power, the disk may lack
// the latest writes, but none before one that it has.
//
// The file stays whole because it is one state machine, whose every step reads term, vote and role.

import { assert } from '@myelin/base'
import { takeEntries, takeSnapshot } from './follower.ts'
import { Leadership, type ProposalFault } from './leadership.ts'
import { RaftLog } from './log.ts'
import { lostAnswer, unknownVote } from './lost-log.ts'
import {
  changeMembership,
  isVoter,
  type MembersChange,
  type Membership,
  type NodeId,
  nodesOf,
} from './membership.ts'
import {
  type Draft,
  type DraftOf,
  type Entry,
  type EntryContent,
  type HardState,
  isAtLeast,
  type Message,
  type ReadId,
  type ReadState,
  type SnapshotMark,
  type VoteAnswer,
  type VoteRequest,
} from './messages.ts'
import { checkOptions, type RaftOptions, raftDefaults } from './options.ts'
import { Outbox, type Ready } from './outbox.ts'
import type { Progress } from './progress.ts'
import { voteOutcome } from './quorum.ts'

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

/** What a node knows when it starts. */
export interface SavedState {
  readonly hardState: HardState
  readonly snapshot: SnapshotMark
  /** The entries after the snapshot. */
  readonly entries: readonly Entry[]
}

export interface RaftParts {
  readonly id: NodeId
  readonly saved: SavedState
  readonly options?: Partial<RaftOptions>
  /** A number from 0 to below 1. Elections are spread with it. */
  random(): number
}

export class RaftNode {
  readonly id: NodeId
  readonly log: RaftLog
  readonly #options: RaftOptions
  readonly #random: () => number
  role: Role = 'follower'
  leader: NodeId | undefined
  term: number
  members: Membership
  #vote: NodeId | undefined
  #votes = new Map<NodeId, boolean>()
  #sinceElection = 0
  #electionTimeout = 0
  /** What this node does as the leader of its term. */
  #leadership: Leadership | undefined
  readonly #outbox: Outbox
  /** Names this start of a node that has lost its log. */
  readonly #life: string

  constructor({ id, saved, options, random }: RaftParts) {
    const { hardState, snapshot, entries } = saved
    assert(
      snapshot.index > 0 || nodesOf(snapshot.members).length === 0,
      'the members of a new cluster stand in a snapshot at index 1, which nodes that are added later get',
    )
    this.id = id
    this.#options = { ...raftDefaults, ...options }
    checkOptions(this.#options)
    this.#random = random
    this.term = hardState.term
    this.#vote = hardState.vote
    this.log = new RaftLog(snapshot, entries, hardState.commit)
    this.#outbox = new Outbox(id, this.log, hardState, this.#options.appliesUnsaved)
    this.members = snapshot.members
    this.#life = this.isRecovering ? `${random()} ${random()}` : ''
    this.#becomeFollower(this.term, undefined)
  }

  /** The node to which the leader is handing over. */
  get transferTo(): NodeId | undefined {
    return this.#leadership?.transferTo
  }

  get vote(): NodeId | undefined {
    return this.#vote
  }

  /** It has lost its log, and neither votes nor confirms anything until it has caught up. */
  get isRecovering(): boolean {
    return this.#vote === unknownVote
  }

  /** What the leader knows about the log of a node. Undefined on other nodes. */
  progressOf(node: NodeId): Progress | undefined {
    return this.#leadership?.progressOf(node)
  }

  // What the program asks for

  tick(): void {
    this.#sinceElection += 1
    if (this.#leadership !== undefined) {
      if (!this.#leadership.tick()) this.#becomeFollower(this.term, undefined)
    } else if (this.#mayLead && this.#sinceElection >= this.#electionTimeout) {
      this.#sinceElection = 0
      this.campaign()
    }
  }

  /** Calls for an election, unless this node leads or may not. */
  campaign({ isTransfer = false } = {}): void {
    if (this.role === 'leader' || !this.#mayLead || this.#hasUnappliedChange) return
    if (this.#options.preVote && !isTransfer) this.#askForVotes('pre-vote', isTransfer)
    else this.#askForVotes('vote', isTransfer)
  }

  /** Proposes entries. They can get lost if the leader changes, so their sender has to ask again. */
  propose(contents: readonly EntryContent[]): ProposalFault | undefined {
    if (this.#leadership !== undefined) return this.#leadership.propose(contents)
    if (this.leader === undefined || !this.#options.forwardsProposals) return 'raft_no_leader'
    this.#send({ kind: 'propose', to: this.leader, term: 0, contents })
    return undefined
  }

  /** Asks up to which index a state machine must have applied for a linearizable read. */
  read(read: ReadId): ProposalFault | undefined {
    const message = { kind: 'read', from: this.id, term: 0, read } as const
    if (this.#leadership !== undefined) return this.#leadership.read({ ...message, to: this.id })
    if (this.leader === undefined) return 'raft_no_leader'
    this.#outbox.relay({ ...message, to: this.leader })
    return undefined
  }

  /** Lets another voter become the leader. */
  transfer(node: NodeId): void {
    if (this.#leadership !== undefined) this.#leadership.handOver(node)
    else if (this.leader !== undefined)
      this.#send({ kind: 'transfer', to: this.leader, term: 0, node })
  }

  /** Forgets the leader, so that this node may vote for another one before its election timeout. */
  forgetLeader(): void {
    if (this.role === 'follower' && this.#options.reads === 'quorum') this.leader = undefined
  }

  /** Says that messages to a node were lost. */
  unreachable(node: NodeId): void {
    const progress = this.progressOf(node)
    if (progress?.state === 'replicate') progress.become('probe')
  }

  /** Says that a node is there, although its messages are held up. It confirms no read. */
  excuse(node: NodeId): void {
    const progress = this.progressOf(node)
    if (progress !== undefined) progress.isActive = true
    else if (node === this.leader) this.#sinceElection = 0
  }

  /** Says whether a node has taken the snapshot that it was sent. */
  snapshotSent(node: NodeId, isTaken: boolean): void {
    const progress = this.progressOf(node)
    if (progress?.state !== 'snapshot') return
    if (!isTaken) progress.snapshotIndex = 0
    progress.become('probe')
    // It answers when it has applied the snapshot, or the next heartbeat tries again.
    progress.isPaused = true
  }

  // What has to be done

  get hasReady(): boolean {
    return this.#outbox.isDue(this.#hardState)
  }

  ready(): Ready {
    return this.#outbox.take(this.#hardState)
  }

  /** What `ready` has returned is on disk. */
  saved({ last, term, afterSave }: Ready): void {
    // Entries of an earlier term may have been replaced since, and replaced back. The first write in
    // the new term tells what is on disk then.
    if (term === this.term) this.log.savedUpTo(last)
    for (const message of afterSave) if (message.to === this.id) this.step(message)
  }

  /** Everything up to the index is applied. A snapshot counts as applied. */
  applied(index: number): void {
    const { log } = this
    const entries = log.slice(Math.max(log.applied + 1, log.firstIndex), index)
    log.applied = Math.max(log.applied, index)
    this.#leadership?.applied(entries)
  }

  /** Adopts a change of members. Call this when its entry is applied, before `applied`. */
  changeMembers(change: MembersChange): Membership {
    const changed = changeMembership(this.members, change)
    if (!changed.ok) return this.members
    this.members = changed.value
    this.#leadership?.adopt(this.members)
    // A leader could decide nothing more, and would only keep others from leading.
    if (this.role !== 'follower' && !isVoter(this.members, this.id))
      this.#becomeFollower(this.term, undefined)
    return this.members
  }

  // Messages

  step(message: Message): void {
    if (message.term > this.term) {
      if (!this.#mayRaiseTerm(message)) return
    } else if (message.term !== 0 && message.term < this.term) {
      this.#answerOld(message)
      return
    }
    if (message.kind === 'vote' || message.kind === 'pre-vote') this.#voteRequested(message)
    else if (this.#leadership !== undefined) this.#leadership.step(message)
    else this.#stepFollower(message)
  }

  /** Handles a term that this node does not know yet. Returns false if the message is ignored. */
  #mayRaiseTerm(message: Message): boolean {
    const { kind, term, from } = message
    if (kind === 'vote' || kind === 'pre-vote') {
      const isLed =
        this.role === 'leader' ||
        (this.leader !== undefined && this.#sinceElection < this.#options.electionTicks)
      // A node that was cut off does not disturb a cluster that has a leader.
      if (this.#options.checkQuorum && isLed && !message.isTransfer) return false
    }
    if (kind === 'pre-vote' || (kind === 'pre-vote-answer' && !message.isRejected)) return true
    const isFromLeader = kind === 'append' || kind === 'heartbeat' || kind === 'snapshot'
    this.#becomeFollower(term, isFromLeader ? from : undefined)
    return true
  }

  #answerOld({ kind, from }: Message): void {
    const { checkQuorum, preVote } = this.#options
    if ((checkQuorum || preVote) && (kind === 'heartbeat' || kind === 'append')) {
      // Its sender does not know that it leads no longer, and would never hear it from an election.
      this.#sendAfterSave({ kind: 'append-answer', to: from, index: 0 })
    } else if (kind === 'vote' || kind === 'pre-vote') {
      // A candidate whose term is behind would otherwise need one election after another to catch up.
      this.#answerVote(`${kind}-answer`, from, { isRejected: true })
    }
  }

  #voteRequested({ kind, from, term, last }: VoteRequest): void {
    const answer = kind === 'vote' ? 'vote-answer' : 'pre-vote-answer'
    const mayVote =
      this.#vote === from ||
      (this.#vote === undefined && this.leader === undefined) ||
      (kind === 'pre-vote' && term > this.term && !this.isRecovering)
    if (!mayVote || !isAtLeast(last, this.log.last)) {
      this.#answerVote(answer, from, { isRejected: true })
      return
    }
    // The answer has the term of the question, which a pre-vote does not adopt.
    this.#answerVote(answer, from, { term, isRejected: false })
    if (kind === 'vote') {
      this.#sinceElection = 0
      this.#vote = from
    }
  }

  #answerVote(
    kind: VoteAnswer['kind'],
    to: NodeId,
    answer: { readonly term?: number; readonly isRejected: boolean },
  ): void {
    const { committed: index } = this.log
    const committed = { term: this.log.termAt(index) ?? 0, index }
    this.#sendAfterSave({ kind, to, ...answer, committed })
  }

  // Followers and candidates

  #stepFollower(message: Message): void {
    switch (message.kind) {
      case 'append':
      case 'heartbeat':
      case 'snapshot':
        if (this.role !== 'follower') this.#becomeFollower(message.term, message.from)
        this.#sinceElection = 0
        this.leader = message.from
        if (message.kind === 'append') {
          const answer = takeEntries(this.log, message)
          if (answer !== undefined) this.#confirm(answer)
        } else if (message.kind === 'snapshot') {
          const { answer, isRestored } = takeSnapshot(this.log, message)
          if (isRestored) this.members = message.snapshot.members
          this.#confirm(answer)
        } else {
          this.log.commitTo(Math.min(message.commit, this.log.last.index))
          const { from: to, read } = message
          if (this.isRecovering) this.#confirm({ to, index: this.log.committed })
          else this.#send({ kind: 'heartbeat-answer', to, ...(read && { read }) })
        }
        return
      case 'vote-answer':
      case 'pre-vote-answer':
        this.#countVote(message)
        return
      case 'regained':
        if (this.isRecovering && message.life === this.#life) this.#vote = this.id
        return
      case 'take-over':
        if (this.role === 'follower') this.campaign({ isTransfer: true })
        return
      case 'read-answer':
        this.#outbox.confirmRead({ read: message.read, index: message.index })
        return
      case 'propose':
        this.propose(message.contents)
        return
      case 'read':
      case 'transfer':
        if (this.leader !== undefined) this.#outbox.relay({ ...message, to: this.leader })
        return
      default:
    }
  }

  #confirm(answer: Omit<DraftOf<'append-answer'>, 'kind'>): void {
    if (this.isRecovering) this.#sendAfterSave(lostAnswer(this.log, answer, this.#life))
    else this.#sendAfterSave({ ...answer, kind: 'append-answer' })
  }

  // Elections

  get #mayLead(): boolean {
    const isMember = isVoter(this.members, this.id)
    return isMember && this.log.pending === undefined && !this.isRecovering
  }

  /** Members that this node does not know yet could decide otherwise. */
  get #hasUnappliedChange(): boolean {
    const { applied, committed, firstIndex } = this.log
    if (committed <= applied) return false
    const entries = this.log.slice(Math.max(applied + 1, firstIndex), committed)
    return entries.some(({ content }) => content.kind === 'members')
  }

  #askForVotes(kind: 'vote' | 'pre-vote', isTransfer: boolean): void {
    this.#votes.clear()
    if (kind === 'vote') {
      this.#reset(this.term + 1)
      this.#vote = this.id
      this.role = 'candidate'
    } else {
      this.leader = undefined
      this.role = 'pre-candidate'
    }
    const term = kind === 'vote' ? this.term : this.term + 1
    const { last } = this.log
    for (const to of nodesOf({ ...this.members, learners: [] })) {
      // The vote for itself counts when it is on disk, like any other.
      if (to === this.id) this.#answerVote(`${kind}-answer`, to, { term, isRejected: false })
      else this.#send({ kind, to, term, last, isTransfer })
    }
  }

  #countVote({ kind, from, isRejected, committed }: VoteAnswer): void {
    if (this.log.has(committed)) this.log.commitTo(committed.index)
    if (this.role !== (kind === 'vote-answer' ? 'candidate' : 'pre-candidate')) return
    if (!this.#votes.has(from)) this.#votes.set(from, !isRejected)
    const outcome = voteOutcome(this.members, (node) => this.#votes.get(node))
    if (outcome === 'lost') this.#becomeFollower(this.term, undefined)
    else if (outcome === 'won') {
      if (this.role === 'pre-candidate') this.#askForVotes('vote', false)
      else this.#becomeLeader()
    }
  }

  #becomeFollower(term: number, leader: NodeId | undefined): void {
    this.#reset(term)
    this.role = 'follower'
    this.leader = leader
  }

  #becomeLeader(): void {
    this.#reset(this.term)
    this.role = 'leader'
    this.leader = this.id
    const { id, term, log } = this
    const parts = {
      id,
      term,
      log,
      options: this.#options,
      send: (draft: Draft) => this.#send(draft),
      sendAfterSave: (draft: Draft) => this.#sendAfterSave(draft),
      readConfirmed: (state: ReadState) => this.#outbox.confirmRead(state),
    }
    this.#leadership = new Leadership(parts, this.members)
  }

  #reset(term: number): void {
    if (this.term !== term) {
      this.term = term
      if (!this.isRecovering) this.#vote = undefined
    }
    this.leader = undefined
    this.#sinceElection = 0
    const { electionTicks } = this.#options
    this.#electionTimeout = electionTicks + Math.floor(this.#random() * electionTicks)
    this.#votes.clear()
    this.#leadership = undefined
  }

  // Output

  get #hardState(): HardState {
    return { term: this.term, vote: this.#vote, commit: this.log.committed }
  }

  #send(draft: Draft): void {
    this.#outbox.send(this.term, draft)
  }

  #sendAfterSave(draft: Draft): void {
    this.#outbox.sendAfterSave(this.term, draft)
  }
}
