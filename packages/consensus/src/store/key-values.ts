// The interface of a store for keys and values that others run, such as etcd, and one in memory.

export interface KeyValue {
  readonly key: string
  readonly value: Uint8Array
  /** The number of the change that wrote it. It rises with every change in the store. */
  readonly revision: number
}

/** A change of one key. Without a value, the key was deleted. */
export interface KeyChange extends Omit<KeyValue, 'value'> {
  readonly value: Uint8Array | undefined
}

/** A write that also depends on another key. Without a value, it deletes its key. */
export interface GuardedWrite extends Omit<KeyChange, 'revision'> {
  readonly expected: number | undefined
  /** The other key, and the revision that it must have. */
  readonly guard: Omit<KeyValue, 'value'>
}

/**
 * All methods but `changes` reject with `CONSENSUS_NO_QUORUM` if the store does not answer. A write
 * may have taken effect then, but not twice. They reject with `CONSENSUS_REFUSED` if it does not let
 * this agent in, or is full.
 */
export interface KeyValues extends AsyncDisposable {
  /** Where the store is, for messages. It contains no secret. */
  readonly place: string
  /** Set while the store runs in a way in which it may break these promises. */
  readonly warning?: { readonly says: string; readonly mend: string } | undefined
  /** Returns the value as it is after all writes that were confirmed before the call. */
  get(key: string): Promise<KeyValue | undefined>
  /**
   * Writes a value, and returns its revision. With `expected`, only if the value still has that
   * revision, or if there is none for 0; otherwise returns undefined.
   */
  put(key: string, value: Uint8Array, expected?: number): Promise<number | undefined>
  /** Deletes a key under the same conditions. */
  delete(key: string, expected?: number): Promise<number | undefined>
  /** Checks both conditions and writes in one step. Returns undefined if one of them fails. */
  writeGuarded?(write: GuardedWrite): Promise<number | undefined>
  /** Returns all keys with a prefix, in any order. Without `withValues`, the values are empty. */
  list(
    prefix: string,
    options?: { readonly withValues?: boolean },
  ): Promise<{ readonly entries: readonly KeyValue[]; readonly revision: number }>
  /** Yields each change after a revision, in order. Throws when it may have missed one. */
  changes(after: number, signal: AbortSignal): AsyncIterable<KeyChange>
}

/** Keys and values in the memory of this process, for tests. Those with the same name are one store. */
export function memoryValues(name: string): KeyValues {
  const store = stores.get(name) ?? new MemoryValues(name)
  stores.set(name, store)
  return store
}

const changesKept = 1000
const stores = new Map<string, MemoryValues>()

class MemoryValues implements KeyValues {
  readonly place: string
  readonly #entries = new Map<string, KeyValue>()
  readonly #watchers = new Set<() => void>()
  /** The latest changes. */
  readonly #changes: KeyChange[] = []
  #revision = 0

  constructor(name: string) {
    this.place = `memory://${name}`
  }

  async get(key: string): Promise<KeyValue | undefined> {
    return this.#entries.get(key)
  }

  async put(key: string, value: Uint8Array, expected?: number): Promise<number | undefined> {
    return this.#change(key, value.slice(), expected)
  }

  async delete(key: string, expected?: number): Promise<number | undefined> {
    return this.#change(key, undefined, expected)
  }

  async writeGuarded({ key, value, expected, guard }: GuardedWrite): Promise<number | undefined> {
    if (this.#entries.get(guard.key)?.revision !== guard.revision) return undefined
    return this.#change(key, value?.slice(), expected)
  }

  async list(prefix: string) {
    const entries = [...this.#entries.values()].filter(({ key }) => key.startsWith(prefix))
    return { entries, revision: this.#revision }
  }

  async *changes(after: number, signal: AbortSignal): AsyncIterable<KeyChange> {
    let last = after
    while (!signal.aborted) {
      const changed = Promise.withResolvers<void>()
      const stop = () => changed.resolve()
      this.#watchers.add(stop)
      signal.addEventListener('abort', stop, { once: true })
      try {
        const forgotten = this.#revision - this.#changes.length
        if (last < forgotten) throw new Error('the changes were forgotten; list the keys again')
        const news = this.#changes.slice(last - forgotten)
        last = this.#revision
        yield* news
        if (last === this.#revision) await changed.promise
      } finally {
        signal.removeEventListener('abort', stop)
        this.#watchers.delete(stop)
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {}

  #change(key: string, value: Uint8Array | undefined, expected?: number): number | undefined {
    const found = this.#entries.get(key)
    if (expected !== undefined && expected !== (found?.revision ?? 0)) return undefined
    this.#revision += 1
    const revision = this.#revision
    if (value === undefined) this.#entries.delete(key)
    else this.#entries.set(key, { key, value, revision })
    this.#changes.push({ key, value, revision })
    if (this.#changes.length > changesKept) this.#changes.shift()
    for (const wake of this.#watchers) wake()
    return revision
  }
}
