// Entries also change without a new batch: when changes stop counting, and when batches can be read
// later than they came. A correction collects how those entries were, and notes the differences.

import { hexEncode } from '@myelin/base'
import { readMarks } from '../batches/content.ts'
import { batchChangesMax, correctedEntriesMax } from '../limits.ts'
import type { Cell, VaultStore } from '../ports.ts'
import { currentCells } from './current-cells.ts'
import { alone, byAge, isUpdate, placeOf, restated } from './effects.ts'
import type { Entries } from './entries.ts'
import type { Effect, Journal } from './journal.ts'

export interface CorrectionParts {
  readonly store: VaultStore
  readonly entries: Entries
  readonly journal: Journal
}

interface Touched {
  readonly name: Uint8Array
  readonly before: readonly Cell[]
}

/** All calls belong into one change of the store. */
export class Correction {
  readonly #parts: CorrectionParts
  readonly #touched = new Map<string, Touched>()
  readonly #revealed = new Set<number>()
  #isReset = false

  constructor(parts: CorrectionParts) {
    this.#parts = parts
  }

  /** Call this before the cells of an entry change. */
  touch(name: Uint8Array): void {
    if (this.#isReset) return
    const id = hexEncode(name)
    if (this.#touched.has(id)) return
    if (this.#touched.size >= correctedEntriesMax) this.reset()
    else
      this.#touched.set(id, {
        name: name.slice(),
        before: currentCells(this.#parts.store, this.#parts.store.cells(name)),
      })
  }

  /** False if an entry was not touched. */
  mayHave(name: Uint8Array): boolean {
    return this.#isReset || this.#touched.has(hexEncode(name))
  }

  /** Call this for a batch that could not be read until now, apart from the changes that `wasRead` tells. */
  reveal(place: number, wasRead: (at: number) => boolean = () => false): void {
    const { store, journal } = this.#parts
    if (journal.noteAt({ place, step: 0 }) === 'unread') journal.noteRead(place)
    const batch = this.#isReset ? undefined : store.batch(place)
    const marked = batch && readMarks(batch.content)
    if (marked?.ok !== true) return
    this.#revealed.add(place)
    for (const [at, { name }] of marked.value.marks.entries()) if (!wasRead(at)) this.touch(name)
  }

  /** Call this if it cannot be known how the entries were. */
  reset(): void {
    this.#isReset = true
    this.#touched.clear()
    this.#revealed.clear()
  }

  finish(): void {
    const { journal } = this.#parts
    if (this.#isReset) journal.noteCorrection('reset')
    const effects = [...this.#touched.values()].flatMap((entry) => this.#differences(entry))
    for (let from = 0; from < effects.length; from += batchChangesMax)
      journal.noteCorrection(effects.slice(from, from + batchChangesMax))
  }

  #differences({ name, before }: Touched): readonly Effect[] {
    const { store, entries } = this.#parts
    const idOf = (cell: Cell) => placeOf(cell).join()
    const now = currentCells(store, store.cells(name))
    // A checkpoint has erased the deletion of an entry that stays deleted.
    if (now.length === 0 && before.every((cell) => entries.kindOf(cell) === 'delete')) return []
    const known = before.filter(({ place }) => !this.#revealed.has(place))
    const [knownIds, nowIds] = [new Set(known.map(idOf)), new Set(now.map(idOf))]
    const isReadable = (cell: Cell) => entries.changeOf(cell) !== undefined
    // A value that turns out to be unreadable has replaced one. Its key is unknown, so readers get a reset.
    const hiding = now.find(
      (cell) => cell.slot === 0 && this.#revealed.has(cell.place) && !isReadable(cell),
    )
    if (hiding !== undefined) return [alone(hiding)]
    const added = now.filter((cell) => !knownIds.has(idOf(cell)) && isReadable(cell))
    const gone = known.filter((cell) => !nowIds.has(idOf(cell)))
    // After a reset, a sum is counted from batches that no cell names.
    const isRecounted = now.some(({ slot }) => slot === 0) && now.some(({ slot }) => slot > 0)
    if (gone.length === 0 && added.every(isUpdate) && !isRecounted)
      return added.sort(byAge).map(alone)
    const readable = now.filter(isReadable)
    const [newest] = readable.filter((cell) => !isUpdate(cell)).sort((a, b) => b.stamp - a.stamp)
    const of = newest ?? gone.find(isReadable) ?? readable[0]
    return of === undefined ? [] : restated(of, readable)
  }
}
