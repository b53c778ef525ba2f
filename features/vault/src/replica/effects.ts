// What a batch has done to the entries, for the journal.

import type { ChangeMark } from '../batches/content.ts'
import type { Cell, VaultStore } from '../ports.ts'
import { currentCells, keepsUpdates } from './current-cells.ts'
import type { ChangePlace, Effect } from './journal.ts'

export interface MergedBatch {
  readonly marks: readonly ChangeMark[]
  /** Those of its changes that are the newest of their slots. */
  readonly kept: readonly Cell[]
  /** Whether no batch in this copy has a later stamp, or the same one. */
  readonly isNewest: boolean
  /** Whether the changes of an earlier batch have yet to take effect. */
  isUnread(place: number): boolean
}

/** Call this right after the merge. Undefined if each change took effect as it is. */
export function effectsOf(store: VaultStore, batch: MergedBatch): readonly Effect[] | undefined {
  const { marks, kept, isNewest } = batch
  const isWhole = kept.length === marks.length
  // The usual batches need no look at the entries.
  const isOfOneSort = kept.every((cell) => endsAll(store, cell)) || kept.every(isUpdate)
  if (isNewest && isWhole && isOfOneSort) return undefined
  const effects = kept.flatMap((cell) => effectsOfCell(store, cell, batch))
  const isPlain = ({ of, parts }: Effect, i: number) =>
    parts === undefined && of[0] === kept[i]?.place && of[1] === i
  return isWhole && effects.length === kept.length && effects.every(isPlain) ? undefined : effects
}

function effectsOfCell(
  store: VaultStore,
  cell: Cell,
  { isNewest, isUnread }: MergedBatch,
): readonly Effect[] {
  if (isNewest && endsAll(store, cell)) return [alone(cell)]
  // A document can have very many updates, and only a late value needs to know them.
  const known = store.cells(cell.name, { hasUpdates: cell.slot === 0 })
  const current = currentCells(store, isUpdate(cell) ? [...known, cell] : known)
  if (!current.some((one) => isSame(one, cell))) return []
  if (isUpdate(cell) || current.length === 1) return [alone(cell)]
  // Updates of the same batch have effects of their own.
  const isShown = (one: Cell) => (one.place === cell.place ? !isUpdate(one) : !isUnread(one.place))
  return restated(cell, current.filter(isShown))
}

/** For a change that is newer than all others. */
function endsAll(store: VaultStore, cell: Cell): boolean {
  return cell.slot === 0 && !keepsUpdates(store, cell)
}

/** Says all of an entry: its value, which ends a document for a reader, and then its updates. */
export function restated(of: Cell, cells: readonly Cell[]): readonly Effect[] {
  const parts = cells.filter((cell) => !isUpdate(cell)).map(placeOf)
  return [{ of: placeOf(of), parts }, ...cells.filter(isUpdate).sort(byAge).map(alone)]
}

export function byAge(a: Cell, b: Cell): number {
  return a.stamp - b.stamp || a.at - b.at
}

export function alone(cell: Cell): Effect {
  return { of: placeOf(cell) }
}

export function isUpdate({ slot }: Cell): boolean {
  return slot < 0
}

export function placeOf({ place, at }: Cell): ChangePlace {
  return [place, at]
}

function isSame(a: Cell, b: Cell): boolean {
  return a.place === b.place && a.at === b.at
}
