// Makes a copy smaller. Of each entry, it keeps what it consists of, and what it consisted of at a given
// time: values go when newer ones have replaced them before that time. Whole batches go as soon as the
// founder has signed that nothing of them is left.

import { type Batch, decodeHead } from '../batches/batch.ts'
import { readMarks, withoutValues } from '../batches/content.ts'
import type { Cell, LogNumber, StoredBatch, VaultStore } from '../ports.ts'
import type { BatchTree } from '../receipts/batch-tree.ts'
import { currentCells, isCurrent, slotOf } from './entries.ts'
import { type Gap, joinGaps, type LogGaps, largestGaps } from './gaps.ts'
import { shortened } from './logs.ts'
import { PastEntries } from './past-entries.ts'
import type { Replica } from './replica.ts'

/** Other work can go on after the batches of one tile of the tree, which has so many. */
const stepBatches = 256

interface Copy {
  readonly replica: Replica
  readonly store: VaultStore
}

interface Cleaned {
  /** Batches whose values were deleted. */
  readonly batches: number
  /** Batches that were deleted as a whole. */
  readonly removed: number
}

/** Returns the places of batches of which no entry has needed anything since a time, in order. */
export async function findUnneeded(copy: Copy, beforeStamp: number): Promise<readonly number[]> {
  const { store, replica } = copy
  const unneeded: number[] = []
  const past = new PastEntries((place) => void unneeded.push(place))
  const places = Array.from({ length: store.size }, (_, i) => i + 1)
  await forEachBatch(store, places, (batch, { stamp }) => {
    const marked = readMarks(batch.content)
    if (stamp >= beforeStamp || !marked.ok) return
    const { log, place } = batch
    const recent: Cell[] = []
    for (const [at, mark] of marked.value.marks.entries()) {
      const { name } = mark
      const cells = store.cells(name)
      if (currentCells(cells).some((cell) => cell.place === place)) return
      // What has replaced it is too new, but something else may have replaced it before.
      if (cells.some((cell) => cell.stamp >= beforeStamp) && replica.isMerged(batch, at))
        recent.push({ name, slot: slotOf(mark, log, place, at), stamp, place, at })
    }
    past.add(place, recent)
  })
  return unneeded.sort((a, b) => a - b)
}

/** Makes the list for the founder to sign: all batches that are gone already, and these. */
export async function findGaps(
  { replica, store }: Copy,
  places: readonly number[],
  beforeStamp: number,
): Promise<readonly LogGaps[]> {
  const found = new Map<LogNumber, Gap[]>()
  await forEachBatch(store, places, (batch, { prev }) => {
    const { log, seq } = batch
    // Of a forked log, nothing more is deleted: its numbers name several batches.
    if (replica.logs.endsOf(log).length !== 1 || isEnd(replica, batch)) return
    const gaps = found.get(log) ?? []
    found.set(log, gaps)
    gaps.push({ first: seq, last: seq, after: shortened(prev) })
  })
  const logs = replica.logs.all().flatMap((log) => {
    const known = replica.gaps.of(log)
    const fresh = found.get(log.number)
    if (fresh === undefined) return known ?? []
    const gaps = joinGaps([...(known?.gaps ?? []), ...fresh])
    // What is gone stays gone, also if this time is earlier than the last one.
    const before = Math.max(known?.before ?? 0, beforeStamp)
    return { writer: log.writer, instance: log.instance, before, gaps }
  })
  return largestGaps(logs, (log) => replica.gaps.of(log)?.gaps ?? [])
}

/** Deletes batches at these places that are gone by the list of the founder, and values of the others. */
export async function deleteUnneeded(
  { replica, store, tree }: Copy & { readonly tree: BatchTree },
  places: readonly number[],
  { mayRemove }: { readonly mayRemove: boolean },
): Promise<Cleaned> {
  const { removable } = tree
  let [batches, removed] = [0, 0]
  let gone: StoredBatch[] = []
  const removeGone = () => {
    tree.remove(gone)
    for (const batch of gone) removeBatch(store, batch)
    removed += gone.length
    gone = []
  }
  const clean = (batch: StoredBatch, head: Batch['head']) => {
    // It may have been taken up again in between.
    if (isCurrent(store, batch)) return
    const isGone = mayRemove && replica.gaps.isGone(head) && !isEnd(replica, batch)
    const content = withoutValues(batch.content)
    if (isGone && batch.place <= removable) gone.push(batch)
    else if (content !== undefined) {
      store.replaceBatch({ ...batch, content })
      batches += 1
    }
  }
  await forEachBatch(store, places, clean, removeGone)
  replica.entries.forget()
  return { batches, removed }
}

function isEnd({ logs }: Replica, { log, seq }: StoredBatch): boolean {
  return logs.endsOf(log).some((end) => end.seq === seq)
}

/** Removes what is left of it in the entries, too, which newer values have ended. */
function removeBatch(store: VaultStore, { place, content }: StoredBatch): void {
  const marked = readMarks(content)
  for (const { name } of marked.ok ? marked.value.marks : [])
    for (const cell of store.cells(name)) if (cell.place === place) store.removeCell(cell)
  store.removeBatch(place)
}

/** Calls `each` within changes of the store, one for each tile, and `endStep` at the end of them. */
async function forEachBatch(
  store: VaultStore,
  places: readonly number[],
  each: (batch: StoredBatch, head: Batch['head']) => void,
  endStep?: () => void,
): Promise<void> {
  for (let from = 0; from < places.length; ) {
    const tileOf = (place = 0) => Math.ceil(place / stepBatches)
    let to = from + 1
    while (to < places.length && tileOf(places[to]) === tileOf(places[from])) to += 1
    const step = places.slice(from, to)
    from = to
    store.write(() => {
      for (const place of step) {
        const batch = store.batch(place)
        const head = batch && decodeHead(batch.head)
        if (batch !== undefined && head?.ok) each(batch, head.value)
      }
      endStep?.()
    })
    await store.settled()
  }
}
