// Batches that came without their values. That is right where newer ones have replaced them. But a
// signature holds either way, so a member can leave out values that are needed; others have them then.

import { ByteReader, ByteWriter } from '@myelin/base'
import { lacksValues } from '../batches/content.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import type { Cell, StoredBatch, VaultStore } from '../ports.ts'
import type { Counters } from './counters.ts'
import { currentCells, headAt, isEndedBy } from './current-cells.ts'
import { slotOf } from './entries.ts'
import { openBatch } from './open-batches.ts'
import { storedBatches } from './stored-batches.ts'
import type { Verdicts } from './verdicts.ts'

export interface ValuelessParts {
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly counters: Pick<Counters, 'lacks'>
  readonly verdicts: Pick<Verdicts, 'of'>
}

const recordName = 'valueless'

export class Valueless {
  readonly #parts: ValuelessParts
  readonly #places = new Set<number>()
  /** What the record in the store says. */
  #kept = ''

  constructor(parts: ValuelessParts) {
    this.#parts = parts
    const reader = new ByteReader(parts.store.record(recordName) ?? new Uint8Array(0))
    while (reader.isValid && !reader.isComplete) this.#places.add(reader.u53())
    this.#kept = [...this.#places].join()
  }

  get isEmpty(): boolean {
    return this.#places.size === 0
  }

  add(place: number): void {
    this.#places.add(place)
  }

  /** Call this when changes have stopped counting: those that they had replaced may have been cleaned. */
  addCleaned(): void {
    const { store } = this.#parts
    for (const [batch] of storedBatches(store))
      if (lacksValues(batch.content) && !this.isEnough(batch)) this.#places.add(batch.place)
    this.#keep()
  }

  /** Call this with new cells: a snapshot brings back the updates that only the one before it had. */
  addKeptBy(cells: readonly Cell[]): void {
    const { store } = this.#parts
    if (store.hasUpdates?.() === false) return
    const { size } = this.#places
    for (const { name } of cells.filter(({ slot }) => slot === 0))
      for (const { slot, place: position } of currentCells(store, store.cells(name))) {
        const batch = slot < 0 ? store.batch(position) : undefined
        if (batch !== undefined && lacksValues(batch.content)) this.#places.add(position)
      }
    if (this.#places.size > size) this.#keep()
  }

  /** Those whose values are needed. The others are forgotten, so ask when nothing more is to come. */
  needed(): readonly StoredBatch[] {
    const batches = [...this.#places].flatMap((place) => this.#parts.store.batch(place) ?? [])
    const needed = batches.filter((batch) => !this.isEnough(batch))
    this.#places.clear()
    for (const { place } of needed) this.#places.add(place)
    this.#keep()
    return needed
  }

  /** Whether a batch has all values that are needed, if it has this content. */
  isEnough(batch: StoredBatch): boolean {
    const { store, keys, counters, verdicts } = this.#parts
    const { content, log } = batch
    const verdict = lacksValues(content) ? verdicts.of(batch) : undefined
    if (verdict?.kind !== 'accepted') return true
    const { marks, stamp, has, plain } = openBatch(batch, keys)
    // A member has changed what is left of it.
    const isForged = plain === undefined && keys.opens(headAt(store, batch.place)?.epoch ?? 0)
    return marks.every((mark, at) => {
      if ((has(at) && !isForged) || verdict.isErased?.(at) === true) return true
      const own = {
        name: mark.name,
        slot: slotOf(mark, log, batch.place, at),
        stamp,
        place: batch.place,
        at,
      }
      const replaces = (cell: Cell) =>
        cell.place !== batch.place &&
        (cell.slot === own.slot
          ? cell.stamp >= stamp
          : cell.slot === 0 && isEndedBy(store, own, cell))
      // After a reset, a sum is counted from the batches that it has replaced.
      return store.cells(mark.name).some(replaces) && !(mark.kind === 'add' && counters.lacks(own))
    })
  }

  #keep(): void {
    const all = [...this.#places].join()
    if (all === this.#kept) return
    this.#kept = all
    const writer = new ByteWriter(8 * this.#places.size + 1)
    for (const place of this.#places) writer.u53(place)
    const { store } = this.#parts
    store.write(() => store.keepRecord(recordName, writer.finish()))
  }
}
