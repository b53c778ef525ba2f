// Entries whose newest change this copy cannot open: it lacks the key or the values, or the writer has
// lied. The index of keys cannot remove them, because it does not learn their keys, so lists are
// filtered by their names.

import { hexEncode } from '@myelin/base'
import type { DataKeys } from '../batches/data-keys.ts'
import { isThere } from '../entry-value.ts'
import type { Replica } from '../replica/replica.ts'

export class HiddenEntries {
  readonly #replica: Replica
  readonly #keys: DataKeys
  /** Of batches with such changes. */
  readonly #places: Set<number>
  /** With the end of the journal for which they were found. */
  #names: { readonly end: string; readonly all: ReadonlySet<string> } | undefined
  /** The number of places that were left after the last look at them. */
  #checked: number

  constructor({ replica, keys }: { replica: Replica; keys: DataKeys }, places: readonly number[]) {
    this.#replica = replica
    this.#keys = keys
    this.#places = new Set(places)
    this.#checked = places.length
  }

  /** Most are replaced soon, and are forgotten whenever their number has doubled. */
  places(): readonly number[] {
    if (this.#places.size > 2 * this.#checked) this.#findNames()
    return [...this.#places]
  }

  add(place: number): void {
    this.#places.add(place)
    this.#names = undefined
  }

  /** Returns the keys that are not hidden. */
  filter(keys: readonly string[]): readonly string[] {
    if (this.#places.size === 0) return keys
    const end = JSON.stringify(this.#replica.journal.end)
    if (this.#names?.end !== end) this.#names = { end, all: this.#findNames() }
    const { all } = this.#names
    const isShown = (key: string) =>
      !all.has(hexEncode(this.#keys.nameOf(key))) || isThere(this.#replica.entries.changesOf(key))
    return all.size === 0 ? keys : keys.filter(isShown)
  }

  #findNames(): ReadonlySet<string> {
    const { entries } = this.#replica
    const names = new Set<string>()
    for (const place of this.#places) {
      const hidden = entries.currentIn(place).filter((cell) => entries.changeOf(cell) === undefined)
      if (hidden.length === 0) this.#places.delete(place)
      for (const { name } of hidden) names.add(hexEncode(name))
    }
    this.#checked = this.#places.size
    return names
  }
}
