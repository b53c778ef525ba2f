// Replaces the beginning of a Raft log by a snapshot. A large one is made in steps, between which the
// replica answers its leader or its followers.

import { entriesKept, entryOverheadBytes, logBytesMax } from '../limits.ts'
import { entryBytes } from '../raft/log.ts'
import { nodesOf } from '../raft/membership.ts'
import type { Entry, SnapshotMark } from '../raft/messages.ts'
import type { Ready } from '../raft/outbox.ts'
import type { RaftNode } from '../raft/raft-node.ts'
import type { Driver } from './driver.ts'
import type { ReplicaStorage, SavedReplica, Snapshot } from './ports.ts'
import type { RememberedResults } from './results.ts'

export interface CompactionParts {
  readonly node: RaftNode
  readonly machine: RememberedResults
  readonly driver: Driver<Ready>
  readonly storage: ReplicaStorage
  /** There is a new snapshot. */
  compacted(): void
}

export class Compaction {
  snapshot: Snapshot
  readonly #parts: CompactionParts
  /** Of the entries that were applied since the last snapshot. */
  #logBytes = 0
  #isChanged = false
  #isMaking = false

  constructor(parts: CompactionParts, saved: SavedReplica) {
    this.#parts = parts
    this.snapshot = saved.snapshot
  }

  get isMaking(): boolean {
    return this.#isMaking
  }

  applied(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#logBytes += entryOverheadBytes + entryBytes(entry)
      this.#isChanged ||= entry.content.kind === 'members'
    }
    this.#beginIfDue()
  }

  /** The leader has sent a snapshot, which is on the disk. */
  replaced(snapshot: Snapshot): void {
    this.snapshot = snapshot
    this.#logBytes = 0
  }

  /** The log grows with the state, or a large one would be written again and again. */
  get #logBytesMax(): number {
    return Math.max(logBytesMax, this.snapshot.data.length / 4)
  }

  /**
   * An agent that was added can only begin with a snapshot in which it is a member. That a learner has
   * become a voter is not worth a large one.
   */
  get #lacksMembers(): boolean {
    if (!this.#isChanged) return false
    const { data, mark } = this.snapshot
    this.#isChanged =
      data.length < logBytesMax ||
      `${nodesOf(mark.members)}` !== `${nodesOf(this.#parts.node.members)}`
    return this.#isChanged
  }

  #beginIfDue(): void {
    if (this.#isMaking || !(this.#lacksMembers || this.#logBytes > this.#logBytesMax)) return
    const { log, members } = this.#parts.node
    const index = log.applied
    const term = log.termAt(index)
    if (term === undefined) return
    this.#logBytes = 0
    this.#isChanged = false
    this.#isMaking = true
    this.#step({ term, index, members }, this.#parts.machine.snapshotSteps())
  }

  #step(mark: SnapshotMark, steps: Iterator<void, Uint8Array>): void {
    const { node, driver, storage, compacted } = this.#parts
    const { log } = node
    const { done, value: data } = steps.next()
    if (done !== true) {
      driver.later(() => this.#step(mark, steps))
      return
    }
    this.#isMaking = false
    // The leader may have sent a later one meanwhile.
    if (log.snapshot.index < mark.index) {
      this.snapshot = { mark, data }
      const entries = log.slice(mark.index + 1, log.handed)
      storage.save({ snapshot: this.snapshot, entries }).catch((cause) => driver.diskFailed(cause))
      log.compact(mark, this.#keptBefore(mark.index))
    }
    this.#beginIfDue()
    compacted()
  }

  /** How many entries stay for followers that are a little late. */
  #keptBefore(index: number): number {
    const { log } = this.#parts.node
    const entries = log.slice(Math.max(log.firstIndex, index + 1 - entriesKept), index)
    // More would cost memory, and a follower more than the snapshot does.
    let leftBytes = 2 * this.#logBytesMax
    const first = entries.findLastIndex((entry) => {
      leftBytes -= entryBytes(entry)
      return leftBytes < 0
    })
    return entries.length - 1 - first
  }
}
