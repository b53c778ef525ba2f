// The updates of one document in a vault. sdks/python/src/myelin/_stored_updates.py has the same layout.
//
// key = name "/yjs-" id "-" index "-" count
//
// An update in Yjs's first encoding is cut into `count` parts, and counts once all are there. Its id is
// 12 hexadecimal digits of the time, so that updates load roughly in order, and 20 random ones. A key is
// set once and deleted by name, so no deletion can hit an update that its writer had not seen.

import { concatBytes, hexEncode, kib, utf8Length } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { VaultError } from '../errors.ts'
import { batchChangesMax, contentBytesMax, keyBytesMax, valueBytesMax } from '../limits.ts'
import type { VaultTransaction } from '../transaction.ts'
import type { Vault } from '../vault.ts'

const partBytes = valueBytesMax / 2
const nameBytesMax = keyBytesMax - 64
/** The deletions in a transaction. Each counts as its key and the encryption around it. */
const deletionsBytesMax = contentBytesMax / 2
const deletionOverheadBytes = kib / 4
const parallelReadsMax = 32
const suffixPattern = /^([0-9a-f]{32})-(0|[1-9]\d{0,5})-([1-9]\d{0,5})$/

/** What a document needs of a vault. Those of your own agent and of an attached one both have it. */
export interface DocumentVault extends Pick<Vault, 'changes' | 'set'> {
  get(key: string): unknown
  keys(prefix: string): readonly string[] | PromiseLike<readonly string[]>
  transaction(change: (changes: Pick<VaultTransaction, 'set' | 'delete'>) => void): Promise<unknown>
}

export interface StoredUpdate {
  readonly keys: readonly string[]
  readonly bytes: Uint8Array
}

export interface StoredUpdatesEvents {
  /** Gets the updates that have become complete, except those from `store`. */
  arrived(updates: readonly StoredUpdate[]): void
  /** Called when a key is gone, by a snapshot or otherwise. */
  removed(): void
  failed(error: unknown): void
}

export class StoredUpdates {
  readonly #vault: DocumentVault
  readonly #prefix: string
  readonly #events: StoredUpdatesEvents
  /** The parts that are known to be in the vault, by key. */
  readonly #parts = new Map<string, Uint8Array>()

  constructor(vault: DocumentVault, name: string, events: StoredUpdatesEvents) {
    const isName = typeof name === 'string' && name !== '' && name.isWellFormed()
    if (!isName || utf8Length(name) > nameBytesMax) {
      const message = `the name of a document is a string of 1 to ${nameBytesMax} bytes`
      throw new VaultError('VAULT_INPUT', message, { kind: 'usage' })
    }
    this.#vault = vault
    this.#prefix = `${name}/yjs-`
    this.#events = events
  }

  /** The number of keys, also of incomplete updates. */
  get size(): number {
    return this.#parts.size
  }

  /** The complete updates, roughly the oldest first. */
  list(): readonly StoredUpdate[] {
    return this.#complete([...this.#parts.keys()].sort())
  }

  /** Follows the vault from this call on, until `signal` aborts or the agent closes. */
  async follow(signal: AbortSignal): Promise<void> {
    const changes = this.#vault.changes({ prefix: this.#prefix, signal })
    for await (const { kind, key, value } of changes) {
      // The entries follow a reset, but nothing says which keys are gone.
      if (kind === 'reset') await this.read().catch(this.#events.failed)
      else if (kind === 'delete') this.#forget(key)
      else if (kind === 'set' && this.#isOwn(key)) this.#take([[key, value]])
    }
  }

  /** Catches up with the agent's copy. */
  async read(): Promise<void> {
    for (let isWhole = false; !isWhole; ) {
      const known = [...this.#parts.keys()]
      const keys = new Set((await this.#vault.keys(this.#prefix)).filter((key) => this.#isOwn(key)))
      for (const key of known) if (!keys.has(key)) this.#forget(key)
      const entries = await this.#getAll([...keys].filter((key) => !this.#parts.has(key)))
      const present = entries.filter(([, value]) => value !== undefined)
      this.#take(present)
      // A snapshot has replaced the others since the listing.
      isWhole = present.length === entries.length
    }
  }

  /** Stores an update. The keys of the updates that it `replaces` go with its last part or after it. */
  async store(bytes: Uint8Array, replaces: readonly StoredUpdate[] = []): Promise<void> {
    const time = Math.floor(systemClock.wallMs()).toString(16).padStart(12, '0')
    const id = time + hexEncode(systemRandom.fill(new Uint8Array(10)))
    const keys = this.#keysOf(id, Math.ceil(bytes.length / partBytes))
    // Updates with several parts come first, so that a crash rarely leaves half of one.
    const replaced = replaces
      .toSorted((a, b) => b.keys.length - a.keys.length)
      .flatMap((update) => update.keys)
    for (const [index, key] of keys.entries()) {
      const part = bytes.subarray(index * partBytes, (index + 1) * partBytes)
      const isLast = index === keys.length - 1
      // Unlike a transaction, `set` does not wait for the transactions of the program.
      if (isLast && replaced.length > 0) await this.#delete(replaced, [key, part])
      else await this.#vault.set(key, part)
      this.#parts.set(key, part)
    }
  }

  /** Deletes all keys of the document in the agent's copy, also invalid and incomplete ones. */
  async deleteAll(): Promise<void> {
    await this.#delete((await this.#vault.keys(this.#prefix)).filter((key) => this.#isOwn(key)))
  }

  async #delete(keys: readonly string[], entry?: readonly [string, Uint8Array]): Promise<void> {
    const bytesOfEach = utf8Length(this.#prefix) + deletionOverheadBytes
    const count = Math.min(batchChangesMax - 1, Math.floor(deletionsBytesMax / bytesOfEach))
    for (let from = 0; from < keys.length; from += count) {
      const some = keys.slice(from, from + count)
      await this.#vault.transaction((changes) => {
        if (from === 0 && entry !== undefined) changes.set(entry[0], entry[1])
        for (const key of some) changes.delete(key)
      })
      for (const key of some) this.#forget(key)
    }
  }

  async #getAll(keys: readonly string[]): Promise<(readonly [string, unknown])[]> {
    const get = async (key: string) => {
      try {
        return [key, await this.#vault.get(key)] as const
      } catch (error) {
        if (Object(error).code === 'VAULT_UNREADABLE') return [key, null] as const
        throw error
      }
    }
    const entries: (readonly [string, unknown])[] = []
    for (let from = 0; from < keys.length; from += parallelReadsMax)
      for (const entry of await Promise.all(keys.slice(from, from + parallelReadsMax).map(get)))
        entries.push(entry)
    return entries
  }

  #take(entries: readonly (readonly [string, unknown])[]): void {
    const fresh = entries.filter(([key]) => !this.#parts.has(key))
    // What is not bytes becomes an empty part, which makes its update invalid.
    for (const [key, value] of fresh)
      this.#parts.set(key, value instanceof Uint8Array ? value : new Uint8Array(0))
    const updates = this.#complete(fresh.map(([key]) => key))
    if (updates.length > 0) this.#events.arrived(updates)
  }

  #forget(key: string): void {
    if (this.#parts.delete(key)) this.#events.removed()
  }

  /** The complete updates to which the keys belong. */
  #complete(keys: readonly string[]): readonly StoredUpdate[] {
    const counts = new Map<string, number>()
    for (const key of keys) {
      const [, id = '', , count] = suffixPattern.exec(key.slice(this.#prefix.length)) ?? []
      if (Number(count) <= this.#parts.size) counts.set(id, Number(count))
    }
    return [...counts].flatMap(([id, count]) => {
      const keys = this.#keysOf(id, count)
      const parts = keys.flatMap((key) => this.#parts.get(key) ?? [])
      return parts.length === count ? [{ keys, bytes: concatBytes(...parts) }] : []
    })
  }

  #keysOf(id: string, count: number): readonly string[] {
    return Array.from({ length: count }, (_, index) => `${this.#prefix}${id}-${index}-${count}`)
  }

  /** No key of another document passes, since the suffix has no slash. */
  #isOwn(key: string): boolean {
    return suffixPattern.test(key.slice(this.#prefix.length))
  }
}
