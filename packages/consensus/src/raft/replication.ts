// How a leader brings its log to the other nodes: entries, snapshots and heartbeats (Raft, section 5.3).

import { probeBytesMax } from '../limits.ts'
import { entryBytes, type RaftLog } from './log.ts'
import { type Membership, type NodeId, nodesOf } from './membership.ts'
import type { Draft, Entry, MessageOf, ReadId } from './messages.ts'
import type { RaftOptions } from './options.ts'
import { Progress } from './progress.ts'
import { voteOutcome } from './quorum.ts'

export interface ReplicationParts {
  readonly id: NodeId
  readonly log: RaftLog
  readonly options: RaftOptions
  send(draft: Draft): void
}

export class Replication {
  readonly #parts: ReplicationParts
  readonly #progress = new Map<NodeId, Progress>()

  constructor(parts: ReplicationParts, members: Membership) {
    this.#parts = parts
    const { index } = parts.log.last
    for (const node of nodesOf(members)) this.#add(node, index + 1)
  }

  of(node: NodeId): Progress | undefined {
    return this.#progress.get(node)
  }

  /** Forgets nodes that have left, and takes in new ones. */
  adopt(members: Membership): void {
    const nodes = new Set(nodesOf(members))
    for (const node of this.#progress.keys()) if (!nodes.has(node)) this.#progress.delete(node)
    // A new node hears of the last entry at once, and says what it lacks.
    const next = Math.max(this.#parts.log.last.index, 1)
    for (const node of nodes) {
      if (this.#progress.has(node)) continue
      // It counts as present until the next check.
      this.#add(node, next).isActive = true
    }
  }

  /** Whether a majority has answered since the last time. */
  takeAttendance(members: Membership): boolean {
    const { id } = this.#parts
    const outcome = voteOutcome(members, (node) => node === id || this.#isPresent(node))
    for (const [node, progress] of this.#progress) progress.isActive = node === id
    return outcome === 'won'
  }

  /** Gives up snapshots that got lost. The next answer of their receivers shows what they lack. */
  tick(): void {
    for (const progress of this.#progress.values()) {
      if (progress.state !== 'snapshot') continue
      progress.snapshotAge += 1
      if (progress.snapshotAge < this.#parts.options.snapshotTicks) continue
      progress.snapshotIndex = 0
      progress.become('probe')
    }
  }

  sendToAll({ ifAny = false } = {}): void {
    for (const node of this.#others) this.sendTo(node, { ifAny })
  }

  /** Returns false if nothing was sent. Without `ifAny`, an empty message tells the commit index. */
  sendTo(to: NodeId, { ifAny = false } = {}): boolean {
    const progress = this.#progress.get(to)
    if (progress === undefined || progress.isWaiting) return false
    const { log, send } = this.#parts
    const index = progress.next - 1
    const term = log.termAt(index)
    if (term === undefined) return this.#sendSnapshot(to, progress)
    const entries = this.#entriesFor(progress)
    if (entries.length === 0 && ifAny) return false
    const commit = log.committed
    send({ kind: 'append', to, before: { term, index }, entries, commit })
    const bytes = entries.reduce((sum, entry) => sum + entryBytes(entry), 0)
    progress.sentEntries(entries.length, bytes)
    progress.sentCommit(commit)
    return true
  }

  sendHeartbeats(read: ReadId | undefined): void {
    const { log, send } = this.#parts
    for (const to of this.#others) {
      const progress = this.#progress.get(to) as Progress
      // A node must not commit what it may not have.
      const commit = Math.min(progress.match, log.committed)
      send({ kind: 'heartbeat', to, commit, ...(read && { read }) })
      progress.sentCommit(commit)
      if (progress.counts || progress.state !== 'probe') continue
      // Its answers do not say whether the last entries were lost.
      progress.isPaused = false
      this.sendTo(to, { ifAny: true })
    }
  }

  /** A node has no entry where the leader has one, so the leader looks further back. */
  refused({ from, index, hint }: MessageOf<'append-answer'>, progress: Progress): void {
    if (hint === undefined) return
    // Entries of later terms than the node's cannot be equal, so they are skipped at once.
    const { log } = this.#parts
    const probe = hint.term > 0 ? log.lastUpTo(hint.index, hint.term).index : hint.index
    if (!progress.refused(index, probe)) return
    if (progress.state === 'replicate') progress.become('probe')
    this.sendTo(from)
  }

  /** A node has everything up to an index. Returns false if that changes nothing. */
  confirmed(index: number, progress: Progress): boolean {
    const { log } = this.#parts
    const isNews = progress.confirmed(index)
    if (!isNews && !(progress.match === index && progress.state === 'probe')) return false
    if (progress.state === 'probe') progress.become('replicate')
    else if (progress.state === 'replicate') progress.landed(index)
    else if (progress.match + 1 >= log.firstIndex) {
      progress.become('probe')
      progress.become('replicate')
    }
    return true
  }

  #entriesFor({ state, next, isFull, counts }: Progress): readonly Entry[] {
    const { log, options } = this.#parts
    if (state === 'replicate' && isFull) return []
    if (state === 'replicate' || !counts)
      return log.slice(next, log.last.index, options.messageBytesMax)
    // A probe is repeated with every heartbeat, which a slow link could not carry if it were large.
    const entries = log.slice(
      next,
      log.last.index,
      Math.min(options.messageBytesMax, probeBytesMax),
    )
    return entries.some((entry) => entryBytes(entry) > probeBytesMax) ? [] : entries
  }

  #isPresent(node: NodeId): boolean {
    const progress = this.#progress.get(node)
    return progress?.isActive === true && progress.counts
  }

  get #others(): readonly NodeId[] {
    return [...this.#progress.keys()].filter((node) => node !== this.#parts.id).sort()
  }

  #add(node: NodeId, next: number): Progress {
    const { id, log, options } = this.#parts
    const match = node === id ? log.last.index : 0
    const limits = { messagesMax: options.flightsMax, bytesMax: options.flightBytesMax }
    const progress = new Progress(match, next, limits)
    this.#progress.set(node, progress)
    return progress
  }

  #sendSnapshot(to: NodeId, progress: Progress): boolean {
    // A node that does not answer would only keep a large snapshot waiting.
    if (!progress.isActive) return false
    const { snapshot } = this.#parts.log
    this.#parts.send({ kind: 'snapshot', to, snapshot })
    progress.becomeSnapshot(snapshot.index)
    return true
  }
}
