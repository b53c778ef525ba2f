// Compares the logs of this copy with the heads of another: what either lacks, and where they fork.

import { equalBytes } from '@myelin/base'
import { headBytesMin, keyOf, type SeenBatch, stampIn } from '../batches/batch.ts'
import type { LogEnd, StoredBatch, StoredLog, VaultStore } from '../ports.ts'
import { type HybridClock, isAheadOf } from '../stamp.ts'
import type { Gaps } from './gaps.ts'
import type { Logs, StampTest } from './logs.ts'

export interface LackedOptions {
  readonly limit: number
  /** The batch that passes this size is the last. */
  readonly bytesMax?: number
  /** Leaves out the batches up to this place. They count towards `limit`. */
  readonly afterPlace?: number
  /** The same for the batches at these places. */
  readonly except?: ReadonlySet<number> | undefined
  readonly forkDepth?: number
  readonly wallMs?: number | undefined
}

export interface ComparisonParts {
  readonly store: Pick<VaultStore, 'batch' | 'placesAfter'>
  readonly clock: HybridClock
  readonly logs: Logs
  readonly gaps: Gaps
}

export class Comparison {
  readonly #parts: ComparisonParts
  /** Heads by log. The same ones are compared several times. */
  readonly #grouped = new WeakMap<readonly SeenBatch[], ReadonlyMap<string, readonly SeenBatch[]>>()

  constructor(parts: ComparisonParts) {
    this.#parts = parts
  }

  /**
   * Batches that someone with these heads lacks, causes before effects. Where a log was forked, those
   * of the last `forkDepth` numbers are among them, because nobody knows where it parts. `wallMs` is
   * the time there.
   */
  lackedBy(
    heads: readonly SeenBatch[],
    { limit, forkDepth = 64, wallMs, bytesMax = Infinity, afterPlace = 0, except }: LackedOptions,
  ): readonly StoredBatch[] {
    const { store, logs, gaps } = this.#parts
    const isAhead = this.#isAheadAt(wallMs)
    const headsOf = this.#byLog(heads)
    // No more than these can fit, unless some are left out.
    const fitting = Math.ceil(bytesMax / headBytesMin) + 2 + (except?.size ?? 0)
    const isPlain = afterPlace === 0 && gaps.number === 0
    const places = logs.all().flatMap((log) => {
      const ends = logs.shownEndsOf(log.number, isAhead)
      const theirs = headsOf(log)
      if (ends.every((end) => theirs.some((head) => isAt(head, end)))) return []
      const isFork = ends.length > 1 || this.#isForked(ends, theirs)
      const from = Math.max(0, ...theirs.map(({ seq }) => seq))
      const after = isFork ? Math.max(0, from - forkDepth) : from
      // A branch may begin anywhere in a gap.
      const gap = isFork ? gaps.at({ ...log, seq: after }) : undefined
      return store.placesAfter(
        log.number,
        gap === undefined ? after : gap.first - 1,
        isPlain && !isFork ? Math.min(limit, fitting) : limit,
      )
    })
    places.sort((a, b) => a - b)
    const batches: StoredBatch[] = []
    let bytes = 0
    for (const place of places.slice(0, limit)) {
      if (bytes > bytesMax) break
      if (place <= afterPlace || except?.has(place)) continue
      const batch = store.batch(place) as StoredBatch
      const { writer, instance } = logs.byNumber(batch.log)
      const head = { writer, instance, seq: batch.seq, stamp: stampIn(batch.head) }
      // Nobody takes what is gone, or dated in the future.
      if (isAhead(head.stamp) || gaps.isGone(head)) continue
      const content = gaps.trim(head, batch)
      batches.push(content === batch.content ? batch : { ...batch, content })
      bytes += batch.head.length + content.length
    }
    return batches
  }

  #byLog(heads: readonly SeenBatch[]): (log: StoredLog) => readonly SeenBatch[] {
    const logs = this.#grouped.get(heads) ?? Map.groupBy(heads, keyOf)
    this.#grouped.set(heads, logs)
    return ({ number }) => logs.get(this.#parts.logs.keyOf(number)) ?? []
  }

  /** The ends of all logs, for a copy where it is this time. It would miss what is later there. */
  headsAt(wallMs: number | undefined): readonly SeenBatch[] {
    return this.#parts.logs.heads(this.#isAheadAt(wallMs))
  }

  /** Neither this copy nor one with another time takes what is dated in the future there. */
  #isAheadAt(wallMs = Number.POSITIVE_INFINITY): StampTest {
    const { clock } = this.#parts
    return (stamp) => clock.isAhead(stamp) || isAheadOf(stamp, wallMs)
  }

  /** Whether a log has a branch that only this copy has, or only the one with these heads. */
  isForked(heads: readonly SeenBatch[], wallMs?: number): boolean {
    const isAhead = this.#isAheadAt(wallMs)
    const headsOf = this.#byLog(heads)
    return this.#parts.logs.all().some((log) => {
      const theirs = headsOf(log)
      const ends = this.#parts.logs.shownEndsOf(log.number, isAhead)
      const newest = Math.max(0, ...theirs.map(({ seq }) => seq))
      const isOnlyHere = (end: LogEnd) =>
        end.seq <= newest && !theirs.some((head) => isAt(head, end))
      return this.#isForked(ends, theirs) || (ends.length > 1 && ends.some(isOnlyHere))
    })
  }

  #isForked(ends: readonly LogEnd[], theirs: readonly SeenBatch[]): boolean {
    const newest = Math.max(0, ...ends.map(({ seq }) => seq))
    if (theirs.some((head) => head.seq <= newest && this.lacks(head))) return true
    const newestTheirs = Math.max(0, ...theirs.map(({ seq }) => seq))
    const isThere = (end: LogEnd) => theirs.some((head) => isAt(head, end))
    return ends.some((end) => end.seq <= newestTheirs && this.#isBranch(end) && !isThere(end))
  }

  /**
   * Whether an end has a number that is gone, but is newer than what is gone. Its writer has continued
   * an old backup, and others cannot tell this end from one before the gap.
   */
  #isBranch(end: LogEnd): boolean {
    const place = { ...this.#parts.logs.byNumber(end.log), ...end }
    return this.#parts.gaps.at(place) !== undefined && !this.#parts.gaps.isGone(place)
  }

  /** Whether a batch is neither here nor gone for good. */
  lacks(place: SeenBatch): boolean {
    if (this.#parts.logs.known(place) !== undefined) return false
    const log = this.#parts.logs.find(place)
    const newest = log && Math.max(0, ...this.#parts.logs.endsOf(log.number).map(({ seq }) => seq))
    return place.seq > (newest ?? 0) || this.#parts.gaps.at(place) === undefined
  }
}

function isAt({ seq, id }: SeenBatch, end: LogEnd): boolean {
  return seq === end.seq && equalBytes(id, end.id.subarray(0, id.length))
}
