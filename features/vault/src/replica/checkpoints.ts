// When a list of what is gone takes effect in the entries. A copy that was away still shows changes that
// the list names. They go only when it has what replaced them, so that no entry is missing in between.

import { ByteReader, ByteWriter } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { type BatchHead, readSeen, type SeenBatch, writeSeen } from '../batches/batch.ts'
import type { LogNumber, StoredBatch, VaultStore } from '../ports.ts'
import type { Comparison } from './comparison.ts'
import { isCurrent } from './entries.ts'
import type { Gaps, ListSender } from './gaps.ts'
import type { Logs } from './logs.ts'
import type { Recomputation } from './recomputation.ts'
import { storedBatches } from './stored-batches.ts'

export interface CheckpointsParts {
  readonly store: VaultStore
  readonly logs: Logs
  readonly gaps: Gaps
  readonly comparison: Pick<Comparison, 'lacks'>
  readonly recomputation: Pick<Recomputation, 'request'>
}

const pendingRecord = 'checkpoint-pending'

export class Checkpoints {
  readonly #parts: CheckpointsParts
  /** Logs that went on after a gap, with batches here that may be in that gap. */
  readonly #unsettled = new Set<LogNumber>()
  /** What this copy needs before the checkpoint takes effect. Undefined if it has. */
  #awaited: readonly SeenBatch[] | undefined

  constructor(parts: CheckpointsParts) {
    this.#parts = parts
    const record = parts.store.record(pendingRecord)
    if (record === undefined) return
    const heads = []
    for (const reader = new ByteReader(record); reader.isValid && !reader.isComplete; )
      heads.push(readSeen(reader))
    this.#awaited = heads
  }

  get isPending(): boolean {
    return this.#awaited !== undefined
  }

  /** Returns false if no owner has signed the list. */
  take(bytes: Uint8Array, sender?: ListSender): boolean {
    const { gaps } = this.#parts
    const before = gaps.signed
    if (!gaps.take(bytes, sender)) return false
    if (gaps.signed !== before) this.#took()
    return true
  }

  /** Takes the checkpoint of a former owner that members have. Returns whether there is one. */
  adopt(signer: AgentId): boolean {
    const { gaps } = this.#parts
    if (!gaps.disputed().includes(signer)) return false
    gaps.adopt(signer)
    this.#took()
    return true
  }

  #took(): void {
    const { store, logs, gaps } = this.#parts
    store.write(() => {
      for (const log of logs.all())
        if (logs.forgetEnds(log.number, (end) => gaps.isGone({ ...log, ...end })))
          this.#unsettled.add(log.number)
      // An empty copy has nothing to erase, and leaves it out of what it takes.
      if (!gaps.hasCheckpoint || store.size === 0) return
      const writer = new ByteWriter()
      this.#awaited = gaps.heads
      for (const head of this.#awaited) writeSeen(writer, head)
      store.keepRecord(pendingRecord, writer.finish())
    })
    this.review()
  }

  /** Call this for a batch whose predecessor is gone. */
  passed(log: LogNumber): void {
    this.#unsettled.add(log)
  }

  /** Call this after new batches. */
  review(): void {
    const { store, recomputation } = this.#parts
    if (this.#awaited === undefined || this.#awaited.some((head) => this.#awaits(head))) return
    this.#awaited = undefined
    this.#unsettled.clear()
    store.write(() => {
      store.removeRecord(pendingRecord)
      recomputation.request()
    })
  }

  /**
   * For a list of the first version, which names no state. If this copy has all of another one, what it
   * still shows of batches that are gone was never known to the founder, and no copy takes it any more.
   */
  settle(heads: readonly SeenBatch[]): void {
    const { store, gaps, comparison, recomputation } = this.#parts
    if (this.#unsettled.size === 0 || this.isPending) return
    if (heads.some((head) => comparison.lacks(head))) return
    const positions = [...this.#unsettled].flatMap((log) => store.placesAfter(log, 0, store.size))
    this.#unsettled.clear()
    const isShown = ([batch, head]: readonly [StoredBatch, BatchHead]) =>
      gaps.isGone(head) && isCurrent(store, batch)
    if (storedBatches(store, positions).some(isShown)) store.write(() => recomputation.request())
  }

  /** A batch that was dated in the future and withdrawn may never come. */
  #awaits(head: SeenBatch): boolean {
    const { logs, comparison } = this.#parts
    const log = logs.find(head)
    return comparison.lacks(head) && !(log !== undefined && logs.isWithdrawn(log.number, head.id))
  }
}
