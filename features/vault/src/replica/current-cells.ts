// Which cells make up an entry. A value or a deletion ends the sums that are dated before it, and the
// updates that its writer had: those of its own log, and those that its head names as seen.

import { compareBytes, RecentMap } from '@myelin/base'
import { type BatchHead, decodeHead, hasSeenMark, isOfLog } from '../batches/batch.ts'
import { snapshotsMax } from '../limits.ts'
import type { Cell, VaultStore } from '../ports.ts'

type Batches = Pick<VaultStore, 'batch'>

interface Snapshot {
  /** Undefined if it ends all earlier updates. */
  readonly head: BatchHead | undefined
  /** By the positions of updates. */
  readonly ends: Map<number, boolean>
}

const snapshots = new WeakMap<Batches, RecentMap<string, Snapshot>>()

export function currentCells(store: Batches, cells: readonly Cell[]): readonly Cell[] {
  const value = cells.length > 1 ? cells.find(({ slot }) => slot === 0) : undefined
  return value === undefined ? cells : cells.filter((cell) => !isEndedBy(store, cell, value))
}

export function isEndedBy(store: Batches, cell: Cell, value: Cell): boolean {
  if (cell.slot === 0 || cell.stamp > value.stamp) return false
  if (cell.slot > 0) return true
  const { head, ends } = snapshotOf(store, value)
  if (head === undefined) return true
  const isEnded = ends.get(cell.place) ?? names(head, headAt(store, cell.place))
  ends.set(cell.place, isEnded)
  return isEnded
}

function names(head: BatchHead, update: BatchHead | undefined): boolean {
  if (update === undefined) return true
  return [head, ...head.seen].some((one) => isOfLog(one, update) && update.seq <= one.seq)
}

/** Whether the entry has updates beside a value that is newer than all of them. */
export function keepsUpdates(store: VaultStore, { name }: Cell): boolean {
  if (store.hasUpdates?.() === false) return false
  return currentCells(store, store.cells(name)).some(({ slot }) => slot < 0)
}

export function* cellsByName(store: VaultStore): Generator<readonly Cell[]> {
  let cells: Cell[] = []
  for (const cell of store.allCells()) {
    const isNext = cells[0] !== undefined && compareBytes(cells[0].name, cell.name) !== 0
    if (isNext) yield cells
    if (isNext) cells = []
    cells.push(cell)
  }
  if (cells.length > 0) yield cells
}

/** Undefined if the batch is missing or damaged. */
export function headAt(store: Batches, position: number): BatchHead | undefined {
  const batch = store.batch(position)
  const head = batch && decodeHead(batch.head)
  return head?.ok ? head.value : undefined
}

function snapshotOf(store: Batches, { place: position, stamp }: Cell): Snapshot {
  const known = snapshots.get(store) ?? new RecentMap<string, Snapshot>(snapshotsMax)
  snapshots.set(store, known)
  return known.take(`${position} ${stamp}`, () => {
    const head = headAt(store, position)
    return { head: head && hasSeenMark(head) ? head : undefined, ends: new Map() }
  })
}
