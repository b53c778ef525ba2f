// Makes a copy smaller. Each copy deletes the values that nothing needs any more (clean-plan.ts). Whole
// batches and deletions go when an owner has signed that they are gone.

import { type BatchHead, keyOf, type SeenBatch } from '../batches/batch.ts'
import { bitsOf, hasBit } from '../batches/bits.ts'
import { isTrimmed, readMarks, withoutValues } from '../batches/content.ts'
import type { LogNumber, StoredBatch, VaultStore } from '../ports.ts'
import type { BatchTree } from '../receipts/batch-tree.ts'
import { type CleanPlan, type Copy, changesOf } from './clean-plan.ts'
import { isCurrent, slotOf } from './entries.ts'
import { type Erasure, erasureName, type Gap, joinLogGaps, type LogGaps } from './gap-list.ts'
import { shortened } from './logs.ts'
import type { Replica } from './replica.ts'
import { forEachBatch, storedBatches, storedPositions } from './stored-batches.ts'

export interface Cleaned {
  /** Batches whose values were deleted. */
  readonly batches: number
  /** Batches that were deleted as a whole. */
  readonly removed: number
  /** Batches with values that could have gone in the second format. */
  readonly kept: number
}

export interface FoundGaps {
  /** All that is gone already, and what the plan adds. */
  readonly logs: readonly LogGaps[]
  readonly needsCheckpoint: boolean
}

interface Listing {
  readonly beforeStamp: number
  /** Leaves out the batches behind this position. */
  readonly lastPosition: number
}

/** Makes the list for an owner to sign. Undefined if it would say nothing new. */
export function findGaps(
  { replica, store }: Copy,
  plan: CleanPlan,
  { beforeStamp, lastPosition }: Listing,
): FoundGaps | undefined {
  const found = new Map<LogNumber, { gaps: Gap[]; erased: Map<string, Erasure> }>()
  let needsCheckpoint = false
  const positions = [...plan.keys()].filter((position) => position <= lastPosition)
  const naming = replica.logs.all().length > 1 ? lastNaming(store, beforeStamp) : undefined
  for (const [batch, head] of storedBatches(store, positions)) {
    const { log, seq, place: position, id, content } = batch
    const { count, changes, hasDeletion } = plan.get(position) ?? {}
    if (count === undefined || changes === undefined) continue
    const isKnown = replica.gaps.erasedIn(head, id) ?? (() => false)
    const all = Array.from({ length: count }, (_, at) => at)
    // Of a forked log, no batch is deleted: its numbers name several.
    const mayGo =
      replica.logs.endsOf(log).length === 1 && !isEnd(replica, batch) && !naming?.has(position)
    const isGone = mayGo && all.every((at) => hasBit(changes, at))
    if (!isGone && !all.some((at) => hasBit(changes, at) && !isKnown(at))) continue
    const fresh = found.get(log) ?? { gaps: [] as Gap[], erased: new Map<string, Erasure>() }
    found.set(log, fresh)
    needsCheckpoint ||= !isGone || hasDeletion === true
    if (isGone) fresh.gaps.push({ first: seq, last: seq, after: shortened(head.prev).slice() })
    else
      fresh.erased.set(erasureName(batch), {
        seq,
        id: shortened(id).slice(),
        bits: withTallies(content, count, changes),
      })
  }
  if (found.size === 0) return undefined
  const fresh = [...found].map(([number, log]) => {
    const named = replica.logs.byNumber(number)
    return joinLogGaps(replica.gaps.of(named), { ...named, ...log, before: beforeStamp })
  })
  const isOther = (log: LogGaps) => !found.has(replica.logs.find(log)?.number ?? 0)
  return { logs: [...replica.gaps.all().filter(isOther), ...fresh], needsCheckpoint }
}

/**
 * The positions of the last old batch of each log that names each other log as seen. These heads stay, so
 * that `conflicts` can tell what the writer had when it wrote later changes.
 */
function lastNaming(store: VaultStore, beforeStamp: number): ReadonlySet<number> {
  const last = new Map<string, { position: number; seq: number }>()
  for (const [{ log, place: position }, { stamp, seen }] of storedBatches(store))
    for (const other of stamp < beforeStamp ? seen : []) {
      const pair = `${log} ${keyOf(other)}`
      // A snapshot can name an earlier batch than its writer has named before.
      if (other.seq >= (last.get(pair)?.seq ?? 0)) last.set(pair, { position, seq: other.seq })
    }
  return new Set([...last.values()].map(({ position }) => position))
}

/** The tallies have the name of the last sum, and must not take its place. */
function withTallies(content: Uint8Array, count: number, changes: Uint8Array): Uint8Array {
  const marked = readMarks(content)
  const total = marked.ok ? marked.value.marks.length : count
  return bitsOf(total, (at) => hasBit(changes, Math.min(at, count - 1)))
}

/** Deletes what is gone by the lists of the owners, and the values that the plan names. */
export async function deleteUnneeded(
  { replica, store, tree }: Copy & { readonly tree: BatchTree },
  plan: CleanPlan,
  { mayRemove, mayTrim }: { readonly mayRemove: boolean; mayTrim(batch: SeenBatch): boolean },
): Promise<Cleaned> {
  const { removable } = tree
  const { gaps, checkpoints, corrections } = replica
  const cleaned = { batches: 0, removed: 0, kept: 0 }
  let gone: StoredBatch[] = []
  const removeGone = () => {
    tree.remove(gone)
    for (const batch of gone) removeBatch(store, batch)
    cleaned.removed += gone.length
    gone = []
  }
  const clean = (batch: StoredBatch, head: BatchHead) => {
    const isListed = !checkpoints.isPending
    const isGone = isListed && gaps.isGone(head) && !isCurrent(store, batch)
    if (isGone && mayRemove && batch.place <= removable && !isEnd(replica, batch))
      return void gone.push(batch)
    // A change may have been taken up again since the plan was made.
    const values = replica.corrections === corrections ? plan.get(batch.place)?.values : undefined
    const isErased = isListed ? gaps.erasedIn(head, batch.id) : undefined
    if (!isGone && values === undefined && isErased === undefined) return
    const current = new Set(
      isGone ? [] : replica.entries.currentIn(batch.place).map(({ at }) => at),
    )
    const goes = (at: number) =>
      isGone ||
      (!current.has(at) &&
        (isErased?.(at) === true || (values !== undefined && hasBit(values, at))))
    const content = withoutValues(batch.content, goes)
    if (content === undefined) return
    if (isTrimmed(content) && !mayTrim({ ...head, id: batch.id })) cleaned.kept += 1
    else {
      store.replaceBatch({ ...batch, content })
      cleaned.batches += 1
    }
  }
  await forEachBatch(store, storedPositions(store), clean, removeGone)
  replica.entries.forget()
  return cleaned
}

function isEnd({ logs }: Replica, { log, seq }: StoredBatch): boolean {
  return logs.endsOf(log).some((end) => end.seq === seq)
}

/** Removes what is left of it in the entries, too, which newer values have ended. */
function removeBatch(store: VaultStore, batch: StoredBatch): void {
  const { log, place: position } = batch
  for (const [at, mark] of changesOf(batch).entries()) {
    const cell = store.cell({ name: mark.name, slot: slotOf(mark, log, position, at) })
    if (cell?.place === position) store.removeCell(cell)
  }
  store.removeBatch(position)
}
