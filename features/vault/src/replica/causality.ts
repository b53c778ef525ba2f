// Whether the writer of one batch had another one. Each head names the ends of logs that were new to its
// writer, so the heads of a log together say what its writer had at each number.

import { type BatchHead, type BatchPlace, isOfLog, keyOf } from '../batches/batch.ts'
import type { Gaps } from './gaps.ts'

type Dated = BatchPlace & { readonly stamp: number }

interface LogHistory {
  /** By the other log: at which own number the writer had it up to which. */
  readonly seen: Map<string, { readonly at: number; readonly seq: number }[]>
  /** The batches that follow a gap, whose heads are gone with what they named. */
  readonly afterGaps: Dated[]
}

export class Causality {
  readonly #gaps: Gaps
  readonly #logs = new Map<string, LogHistory>()

  constructor(gaps: Gaps) {
    this.#gaps = gaps
  }

  /** Call this for each batch, in the order of their places. */
  add(head: BatchHead): void {
    const { writer, instance, seq: at, stamp } = head
    const isAfterGap = this.#gaps.at({ writer, instance, seq: at - 1 }) !== undefined
    if (head.seen.length === 0 && !isAfterGap) return
    const log: LogHistory = this.#logs.get(keyOf(head)) ?? { seen: new Map(), afterGaps: [] }
    this.#logs.set(keyOf(head), log)
    if (isAfterGap) log.afterGaps.push({ writer, instance, seq: at, stamp })
    for (const { seq, ...other } of head.seen) {
      const known = log.seen.get(keyOf(other)) ?? []
      log.seen.set(keyOf(other), known)
      if (seq > (known.at(-1)?.seq ?? 0)) known.push({ at, seq })
    }
  }

  /** Whether the heads that are left say so. */
  names(later: Dated, earlier: Dated): boolean {
    if (isOfLog(later, earlier)) return earlier.seq <= later.seq
    const named = this.#logs.get(keyOf(later))?.seen.get(keyOf(earlier)) ?? []
    const seen = lastUpTo(named, ({ at }) => at <= later.seq)
    return later.stamp > earlier.stamp && seen !== undefined && seen.seq >= earlier.seq
  }

  /** Where the heads that would tell are gone, the answer is yes for batches that a checkpoint had. */
  had(later: Dated, earlier: Dated): boolean {
    if (this.names(later, earlier)) return true
    const log = isOfLog(later, earlier) ? undefined : this.#logs.get(keyOf(later))
    const afterGap = lastUpTo(log?.afterGaps ?? [], ({ seq }) => seq <= later.seq)
    if (afterGap === undefined || afterGap.stamp <= earlier.stamp) return false
    const gaps = this.#gaps
    const before = gaps.of(later)?.before ?? 0
    // A checkpoint keeps the heads that tell it for all later batches.
    if (gaps.hasCheckpoint && (later.stamp >= before || !gaps.covers(later))) return false
    return earlier.stamp < before && gaps.mayCover(earlier)
  }
}

/** `holds` is true for the first items, and false for the rest. */
function lastUpTo<Item>(items: readonly Item[], holds: (item: Item) => boolean): Item | undefined {
  let [low, high] = [0, items.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (holds(items[middle] as Item)) low = middle + 1
    else high = middle
  }
  return items[low - 1]
}
