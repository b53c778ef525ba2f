// Keeps a register in step with its log in the PBFT cluster of the members. Transactions are
// optimistic: one runs on the newest state, and counts only if its blocks are appended right after
// that state. Otherwise it runs again. So all members' transactions are serializable.

import { backoffMs, type Clock, describeError, type Logger, type Random, sleep } from '@myelin/base'
import type { Database } from '@myelin/storage'
import { AuthorityError, MembersError } from '../errors.ts'
import { commitAttemptsMax, commitBackoff, snapshotRetryMs, tailBytesMin } from '../limits.ts'
import type { Replication } from '../register/write-queue.ts'
import type { RegisterLog } from './register-log.ts'
import { ReplicaStore, type Trial } from './replica-store.ts'
import { decodeBlock, encodeBlocks } from './row-changes.ts'

export interface ReplicaParts {
  readonly registerLog: RegisterLog
  readonly clock: Clock
  readonly random: Random
  readonly log: Logger
}

export interface SnapshotOptions {
  /** The fingerprints of the keys of which the member has a share. */
  readonly keys: readonly string[]
  /** Changes the rows for the snapshot. */
  readonly prepare?: () => void
  /** Replaces whatever the cluster holds. */
  readonly overwrites?: boolean
}

export class RegisterReplica implements Replication {
  readonly store: ReplicaStore
  readonly #parts: ReplicaParts
  /** The fingerprints of the member's keys, as of the last read. */
  #keys: readonly string[] = []
  #snapshotFromMs = 0

  constructor(database: Database, parts: ReplicaParts) {
    this.store = new ReplicaStore(database)
    this.#parts = parts
  }

  get id(): string {
    return this.store.state.id
  }

  get commits(): number {
    return this.store.commits
  }

  async catchUp({ isLocal = false } = {}): Promise<void> {
    for (;;) {
      const from = this.store.state.position
      const { head, blocks, isSnapshot, keys } = await this.#parts.registerLog.read(from, isLocal)
      this.#keys = keys
      if (blocks.length === 0) return
      const changes = blocks.flatMap(decodeBlock)
      const bytes = lengthOf(blocks)
      const nowMs = this.#parts.clock.wallMs()
      if (this.store.advance({ from, to: head, bytes, changes, isSnapshot, keys, nowMs })) return
    }
  }

  async transaction<Value>(work: () => Value): Promise<Value> {
    const { clock, random } = this.#parts
    for (let attempt = 1; attempt <= commitAttemptsMax; attempt += 1) {
      await this.catchUp()
      if (await this.#isReadyForChange()) {
        const trial = this.store.try(work)
        if (await this.#commit(trial)) return trial.value
      }
      await sleep(clock, backoffMs(attempt, random, commitBackoff))
    }
    const message =
      'other members keep changing the register, so this change was not made; try again'
    throw new AuthorityError('AUTHORITY_BUSY', message, { kind: 'recoverable' })
  }

  /** Begins the log anew with the rows of this replica. False if another member was faster. */
  async appendSnapshot({ keys, prepare, overwrites = false }: SnapshotOptions): Promise<boolean> {
    const { registerLog, clock } = this.#parts
    const { position: from, changes } = this.store.snapshot(clock.wallMs(), prepare)
    const blocks = encodeBlocks(changes)
    const to = await registerLog.append(from, blocks, { isSnapshot: true, overwrites })
    if (to === undefined) return false
    const bytes = lengthOf(blocks)
    this.store.advance({ from, to, bytes, changes, isSnapshot: true, keys, nowMs: clock.wallMs() })
    return true
  }

  /** A due snapshot comes before any change, or the changes of others could outrun it forever. */
  async #isReadyForChange(): Promise<boolean> {
    const { clock, log } = this.#parts
    const { snapshotBytes, tailBytes } = this.store.state
    const isDue = tailBytes > Math.max(tailBytesMin, snapshotBytes)
    if (!isDue || clock.monotonicMs() < this.#snapshotFromMs) return true
    try {
      return await this.appendSnapshot({ keys: this.#keys })
    } catch (error) {
      if (!(error instanceof MembersError && error.fault === 'cluster_full')) throw error
      // A revocation may still fit.
      log.log('error', 'register-snapshot-failed', { error: describeError(error) })
      this.#snapshotFromMs = clock.monotonicMs() + snapshotRetryMs
      return true
    }
  }

  async #commit({ position: from, changes, events }: Trial<unknown>): Promise<boolean> {
    const update = {
      changes,
      isSnapshot: false,
      keys: this.#keys,
      nowMs: this.#parts.clock.wallMs(),
    }
    if (changes.length === 0)
      return (
        events.length === 0 || this.store.advance({ ...update, from, to: from, bytes: 0, events })
      )
    // A change that the others refuse would stop all of them.
    this.store.check(from, update)
    const blocks = encodeBlocks(changes)
    const to = await this.#parts.registerLog.append(from, blocks)
    if (to === undefined) return false
    // If another process has advanced this replica, it has read these blocks from the cluster.
    this.store.advance({ ...update, from, to, bytes: lengthOf(blocks), events })
    return true
  }
}

function lengthOf(blocks: readonly string[]): number {
  return blocks.reduce((sum, block) => sum + block.length, 0)
}
