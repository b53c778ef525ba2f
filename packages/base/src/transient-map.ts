// A map whose entries are added and deleted all the time, such as one for calls in flight.
//
// V8 gives a `Map` a new table after enough deletions, and the old table keeps its entries and points
// to the new one. Once a table is in the old generation, all later tables and all values that they
// ever held survive until the next full collection. Copying the map now and then ends that chain.

/** A copy is made after at least this many deletions. */
const deletionsMin = 256

/** Do not add entries while you iterate. */
export class TransientMap<Key, Value> implements Iterable<[Key, Value]> {
  #entries = new Map<Key, Value>()
  #deletions = 0

  get size(): number {
    return this.#entries.size
  }

  has(key: Key): boolean {
    return this.#entries.has(key)
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key)
  }

  set(key: Key, value: Value): void {
    if (this.#deletions >= deletionsMin + 2 * this.#entries.size) {
      this.#entries = new Map(this.#entries)
      this.#deletions = 0
    }
    this.#entries.set(key, value)
  }

  delete(key: Key): void {
    this.#entries.delete(key)
    this.#deletions += 1
  }

  [Symbol.iterator](): MapIterator<[Key, Value]> {
    return this.#entries.entries()
  }
}
