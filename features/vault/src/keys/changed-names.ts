// The entries that a run of batches from other members has changed. A history changes the same ones again
// and again, so the index of keys decrypts only what is left of each.

import { hexEncode } from '@myelin/base'
import type { Batch } from '../batches/batch.ts'
import { kindAt } from '../batches/content.ts'
import type { Cell, VaultStore } from '../ports.ts'
import { currentCells } from '../replica/current-cells.ts'
import type { Replica, Taken } from '../replica/replica.ts'

export class ChangedNames {
  /** The first batch of the run. */
  readonly first: number
  readonly #replica: Replica
  readonly #store: VaultStore
  readonly #corrections: number
  /** In the order of their last changes. `hasParts` tells an entry with sums or updates. */
  readonly #names = new Map<string, { readonly name: Uint8Array; readonly hasParts: boolean }>()
  #last: number
  #changes = 0

  constructor({ replica, store }: { replica: Replica; store: VaultStore }, first: number) {
    this.first = first
    this.#last = first - 1
    this.#replica = replica
    this.#store = store
    // The first batch may have caused some already.
    this.#corrections = replica.journal.corrections - replica.journal.end.step
  }

  get size(): number {
    return this.#names.size
  }

  get batches(): number {
    return this.#last - this.first + 1
  }

  /** Whether these are all changes of the copy from `first` on. */
  get isWhole(): boolean {
    return (
      this.#last === this.#store.size && this.#corrections === this.#replica.journal.corrections
    )
  }

  add({ content }: Batch, { cells }: Taken): void {
    this.#last += 1
    this.#changes += cells.length
    for (const { name, slot, at } of cells) {
      const id = hexEncode(name)
      const hasParts = slot !== 0 || this.#names.get(id)?.hasParts === true
      this.#names.delete(id)
      // In a copy that was empty, the index has nothing to remove.
      if (this.first > 1 || hasParts || kindAt(content, at) !== 'delete')
        this.#names.set(id, { name, hasParts })
    }
  }

  /** Whether each key exists. Undefined if the journal tells that sooner, or an entry cannot be read. */
  keys(): readonly (readonly [key: string, isThere: boolean])[] | undefined {
    if (!this.isWhole || this.#changes < 2 * this.size) return undefined
    const found: [string, boolean][] = []
    for (const { name } of this.#names.values()) {
      const cells = currentCells(this.#store, this.#store.cells(name))
      const change =
        cells.length === 0 ? undefined : this.#replica.entries.changeOf(cells[0] as Cell)
      if (change === undefined) return undefined
      const isDeleted = change.kind === 'delete'
      if (isDeleted && cells.length > 1) return undefined
      found.push([change.key, !isDeleted])
    }
    return found
  }
}
