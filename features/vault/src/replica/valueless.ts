// Batches that came without their values. That is right where newer ones have replaced them. But a
// signature holds either way, so a member can leave out values that are needed; others have them then.

import { ByteReader, ByteWriter } from '@myelin/base'
import { decodeHead } from '../batches/batch.ts'
import { readMarks } from '../batches/content.ts'
import type { Cell, StoredBatch, VaultStore } from '../ports.ts'
import type { Counters } from './counters.ts'
import { slotOf } from './entries.ts'

const recordName = 'valueless'

export class Valueless {
  readonly #store: VaultStore
  readonly #counters: Pick<Counters, 'lacks'>
  readonly #places = new Set<number>()
  /** What the record in the store says. */
  #kept = ''

  constructor(store: VaultStore, counters: Pick<Counters, 'lacks'>) {
    this.#store = store
    this.#counters = counters
    const reader = new ByteReader(store.record(recordName) ?? new Uint8Array(0))
    while (reader.isValid && !reader.isComplete) this.#places.add(reader.u53())
    this.#kept = [...this.#places].join()
  }

  get isEmpty(): boolean {
    return this.#places.size === 0
  }

  add(place: number): void {
    this.#places.add(place)
  }

  /** Those whose values are needed. The others are forgotten, so ask when nothing more is to come. */
  needed(counts: (batch: StoredBatch) => boolean): readonly StoredBatch[] {
    const store = this.#store
    const batches = [...this.#places].flatMap((place) => store.batch(place) ?? [])
    const needed = batches.filter((batch) => this.#isNeeded(batch) && counts(batch))
    this.#places.clear()
    for (const { place } of needed) this.#places.add(place)
    this.#keep()
    return needed
  }

  #isNeeded({ content, head, log, place }: StoredBatch): boolean {
    const [marked, decoded] = [readMarks(content), decodeHead(head)]
    if (!marked.ok || !decoded.ok || marked.value.sealed.length > 0) return false
    const { stamp } = decoded.value
    return marked.value.marks.some((mark, at) => {
      const slot = slotOf(mark, log, place, at)
      const replaces = (cell: Cell) =>
        (cell.slot === 0 || cell.slot === slot) && cell.place !== place && cell.stamp >= stamp
      if (!this.#store.cells(mark.name).some(replaces)) return true
      // After a reset, a sum is counted from the batches that it has replaced.
      return mark.kind === 'add' && this.#counters.lacks({ name: mark.name, slot, stamp })
    })
  }

  #keep(): void {
    const all = [...this.#places].join()
    if (all === this.#kept) return
    this.#kept = all
    const writer = new ByteWriter(8 * this.#places.size + 1)
    for (const place of this.#places) writer.u53(place)
    this.#store.write(() => this.#store.keepRecord(recordName, writer.finish()))
  }
}
