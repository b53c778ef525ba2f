// What entries consisted of at an earlier time, for those that have changed since. Changes are added in
// any order, and each one that was no part of its entry then is reported.

import { hexEncode } from '@myelin/base'
import type { Cell, VaultStore } from '../ports.ts'
import { currentCells } from './current-cells.ts'

export class PastEntries {
  readonly #entries = new Map<string, Map<number, Cell>>()
  readonly #store: VaultStore
  readonly #unneeded: (cell: Cell) => void

  constructor(store: VaultStore, unneeded: (cell: Cell) => void) {
    this.#store = store
    this.#unneeded = unneeded
  }

  add(cell: Cell): void {
    const name = hexEncode(cell.name)
    const slots = this.#entries.get(name) ?? new Map<number, Cell>()
    this.#entries.set(name, slots)
    const known = slots.get(cell.slot)
    const isNewer = known === undefined || known.stamp < cell.stamp
    if (isNewer) slots.set(cell.slot, { ...cell, name: cell.name.slice() })
    if (known !== undefined) this.#unneeded(isNewer ? known : cell)
  }

  /** Reports the sums and updates that a value had ended. */
  end(): void {
    for (const slots of this.#entries.values()) {
      const left = new Set(currentCells(this.#store, [...slots.values()]))
      for (const cell of slots.values()) if (!left.has(cell)) this.#unneeded(cell)
    }
  }
}
