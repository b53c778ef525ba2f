// A map with a limited size. When it is full, it drops the entry that was not used for the longest
// time.

/** A map that drops the entry that was not used for the longest time. */
export class RecentMap<Key, Value> {
  readonly #entries = new Map<Key, Value>()
  readonly #sizeMax: number

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax
  }

  /** The number of entries. */
  get size(): number {
    return this.#entries.size
  }

  /** Returns the value of a key and marks it as used. If there is none, `make` creates it. */
  take(key: Key, make: () => Value): Value {
    const known = this.#entries.get(key)
    if (known !== undefined) this.#entries.delete(key)
    else this.#evictIfFull()
    const value = known ?? make()
    this.#entries.set(key, value)
    return value
  }

  /**
   * Returns the value of a key and marks it as used; undefined if there is none.
   * @internal
   */
  get(key: Key): Value | undefined {
    const value = this.#entries.get(key)
    if (value === undefined) return undefined
    this.#entries.delete(key)
    this.#entries.set(key, value)
    return value
  }

  /**
   * Adds or replaces an entry, and marks it as used.
   * @internal
   */
  set(key: Key, value: Value): void {
    if (!this.#entries.delete(key)) this.#evictIfFull()
    this.#entries.set(key, value)
  }

  /** Returns the value of a key without marking it as used; undefined if there is none. */
  peek(key: Key): Value | undefined {
    return this.#entries.get(key)
  }

  /** Removes an entry. */
  delete(key: Key): void {
    this.#entries.delete(key)
  }

  /**
   * Removes all entries.
   * @internal
   */
  clear(): void {
    this.#entries.clear()
  }

  /** Returns all values. */
  values(): IterableIterator<Value> {
    return this.#entries.values()
  }

  /** A Map iterates in the order of insertion, so the least recently used entry comes first. */
  #evictIfFull(): void {
    if (this.#entries.size >= this.#sizeMax)
      this.#entries.delete(this.#entries.keys().next().value as Key)
  }
}
