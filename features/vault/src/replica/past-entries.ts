// What entries consisted of at an earlier time, for those that have changed since. Batches are added in
// any order, and each of them is reported when nothing of it is left.

import { hexEncode } from '@myelin/base'
import type { Cell } from '../ports.ts'
import { currentCells } from './entries.ts'

export class PastEntries {
  readonly #entries = new Map<string, readonly Cell[]>()
  /** How many cells refer to a batch. */
  readonly #uses = new Map<number, number>()
  readonly #unneeded: (place: number) => void

  constructor(unneeded: (place: number) => void) {
    this.#unneeded = unneeded
  }

  /** Adds all changes of a batch that may be left. */
  add(place: number, cells: readonly Cell[]): void {
    this.#uses.set(place, cells.length)
    if (cells.length === 0) this.#release(place, 0)
    for (const cell of cells) this.#merge(cell)
  }

  #merge(cell: Cell): void {
    const name = hexEncode(cell.name)
    const all = this.#entries.get(name) ?? []
    const known = all.find(({ slot }) => slot === cell.slot)
    const isNewer = known === undefined || known.stamp < cell.stamp
    const merged = isNewer ? [...all.filter((one) => one !== known), cell] : all
    const left = currentCells(merged)
    this.#entries.set(name, left)
    for (const one of [...all, cell]) if (!left.includes(one)) this.#release(one.place, 1)
  }

  #release(place: number, count: number): void {
    const uses = (this.#uses.get(place) ?? 0) - count
    this.#uses.set(place, uses)
    if (uses > 0) return
    this.#uses.delete(place)
    this.#unneeded(place)
  }
}
