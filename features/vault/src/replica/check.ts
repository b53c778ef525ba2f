// Finds what was changed in the store of a copy by others than this agent. Batches are signed by their
// writers, so a change of one shows. The entries follow from the batches, and are compared with them.

import { equalBytes } from '@myelin/base'
import { verifyEd25519Apart } from '@myelin/crypto'
import { batchOf, signedBytes } from '../batches/batch.ts'
import { isCleaned, isTrimmed, readMarks } from '../batches/content.ts'
import type { Cell, DamagedBatch, LogNumber, StoredBatch, VaultStore } from '../ports.ts'
import type { BatchTree } from '../receipts/batch-tree.ts'
import { cellsByName, currentCells, isEndedBy } from './current-cells.ts'
import { isCurrent, slotOf } from './entries.ts'
import type { Replica } from './replica.ts'
import { stampOf } from './stored-batches.ts'

export interface ReplicaCheck {
  readonly batches: number
  readonly damaged: readonly DamagedBatch[]
  /** Whether the entries are those that follow from the batches. */
  readonly areEntriesWhole: boolean
}

/** Other work can go on after so many batches. */
const stepBatches = 64

export async function checkReplica(
  {
    replica,
    store,
    tree,
  }: { readonly replica: Replica; readonly store: VaultStore; readonly tree: BatchTree },
  signal?: AbortSignal,
): Promise<ReplicaCheck> {
  const seen = new Map<LogNumber, Set<number>>()
  const holes: number[] = []
  const damaged: DamagedBatch[] = []
  const { size } = store
  let areEntriesWhole = true
  let cells = 0
  for (let from = 1; from <= size; from += stepBatches) {
    signal?.throwIfAborted()
    const places = Array.from(
      { length: Math.min(stepBatches, size - from + 1) },
      (_, i) => from + i,
    )
    const batches = places.flatMap((place) => store.batch(place) ?? [])
    const isMissing = (place: number) =>
      !batches.some((batch) => batch.place === place) && !tree.hasRemoved(place)
    holes.push(...places.filter(isMissing))
    const areGenuine = await Promise.all(batches.map((batch) => isGenuine(replica, batch)))
    for (const [i, batch] of batches.entries()) {
      const { log, seq, place } = batch
      if (!areGenuine[i]) {
        damaged.push({ log, seq, place })
        continue
      }
      seen.set(log, (seen.get(log) ?? new Set()).add(seq))
      const found = countCells(replica, store, batch)
      // An entry needs its value, so one without is damaged, too.
      if (found === 'valueless') damaged.push({ log, seq, place, valuesOf: batch.id })
      else if (found === undefined) areEntriesWhole = false
      else cells += found
    }
  }
  for (const log of replica.logs.all())
    for (const seq of missingIn(replica, log.number, seen.get(log.number) ?? new Set()))
      if (!damaged.some((one) => one.log === log.number && one.seq === seq))
        damaged.push({ log: log.number, seq, place: holes.shift() })
  const isComplete = damaged.length > 0 || cells === countCurrent(store)
  // Until a checkpoint takes effect, the entries still have what it erases.
  const isWhole = replica.checkpoints.isPending || (areEntriesWhole && isComplete)
  return { batches: size, damaged, areEntriesWhole: isWhole }
}

async function isGenuine(replica: Replica, stored: StoredBatch): Promise<boolean> {
  const { head: headBytes, signature, content, id, log, seq } = stored
  const batch = batchOf({ headBytes, signature, content })
  if (!batch.ok || !equalBytes(batch.value.id, id)) return false
  const { head } = batch.value
  const isInPlace = replica.logs.find(head)?.number === log && head.seq === seq
  return isInPlace && (await verifyEd25519Apart(head.writer, signedBytes(id), signature))
}

/** Returns how many entries refer to the batch; undefined if one refers to an older change. */
function countCells(
  replica: Replica,
  store: VaultStore,
  batch: StoredBatch,
): number | 'valueless' | undefined {
  const marked = readMarks(batch.content)
  if (!marked.ok) return 0
  const { log, place } = batch
  if (isCleaned(batch.content)) return isCurrent(store, batch) ? 'valueless' : 0
  const isUnreadable = (cell: Cell) =>
    replica.isReadable && replica.entries.changeOf(cell) === undefined
  if (isTrimmed(batch.content) && replica.entries.currentIn(batch.place).some(isUnreadable))
    return 'valueless'
  let count = 0
  for (const [at, mark] of marked.value.marks.entries()) {
    if (!replica.verdicts.isMerged(batch, at)) continue
    const slot = slotOf(mark, log, place, at)
    const cells = store.cells(mark.name)
    const stamp = stampOf(batch)
    // A newer value has ended it.
    const own = { name: mark.name, slot, stamp, place: batch.place, at }
    if (cells.some((one) => one.slot === 0 && isEndedBy(store, own, one))) continue
    const cell = cells.find((one) => one.slot === slot)
    if (cell === undefined || isOlder(cell, stamp)) return undefined
    if (cell.place === place && cell.at === at) count += 1
  }
  return count
}

function countCurrent(store: VaultStore): number {
  let count = 0
  for (const cells of cellsByName(store)) count += currentCells(store, cells).length
  return count
}

function isOlder({ stamp }: Cell, than: number): boolean {
  return stamp < than
}

function* missingIn(
  replica: Replica,
  log: LogNumber,
  seen: ReadonlySet<number>,
): Generator<number> {
  const last = Math.max(0, ...replica.logs.endsOf(log).map(({ seq }) => seq))
  const { writer, instance } = replica.logs.byNumber(log)
  for (let seq = 1; seq <= last; seq += 1) {
    if (seen.has(seq)) continue
    const gap = replica.gaps.at({ writer, instance, seq })
    if (gap === undefined) yield seq
    else seq = gap.last
  }
}
