// A document with entries that this process keeps in memory. If several processes share the store,
// each entry is written separately (`Store.share`). Otherwise the whole document is written on
// every change.

import { MyelinError, type SharedEntries, type Store, utf8Decode } from '@myelin/base'
import { StoredDocument } from './stored-document.ts'

/** How the entries of a document are stored. */
export interface DocumentForm<Key extends string, Value> {
  /** The name of the whole document in its store. */
  readonly path: string
  /**
   * Returns the entries of a document; `value` is undefined if it is not JSON. Throws if the
   * document is damaged.
   */
  decode(value: unknown): Iterable<readonly [Key, Value]>
  /** Returns the document that contains these entries. */
  encode(entries: readonly (readonly [Key, Value])[]): unknown
}

/** A stored map that several processes can share. */
export class SharedDocument<Key extends string, Value> {
  readonly #form: DocumentForm<Key, Value>
  readonly #entries = new Map<Key, Value>()
  readonly #shared: SharedEntries | undefined
  readonly #whole: StoredDocument
  #revision = 0

  private constructor(store: Store, form: DocumentForm<Key, Value>) {
    this.#form = form
    this.#whole = new StoredDocument(store, form.path)
    this.#shared = store.share?.(form.path, (bytes) =>
      [...form.decode(parse(utf8Decode(bytes)))].map(
        (entry) => [entry[0], this.#textOf(...entry)] as const,
      ),
    )
  }

  /** Opens a document. Throws the error of `DocumentForm.decode` if it is damaged. */
  static async open<Key extends string, Value>(
    store: Store,
    form: DocumentForm<Key, Value>,
  ): Promise<SharedDocument<Key, Value>> {
    const document = new SharedDocument(store, form)
    const found = document.#shared === undefined ? await document.#whole.read() : undefined
    if (found !== undefined)
      for (const [key, value] of form.decode(found.value)) document.#entries.set(key, value)
    document.refresh()
    return document
  }

  /** The entries that this process knows. The last changed one is at the end. */
  get entries(): ReadonlyMap<Key, Value> {
    return this.#entries
  }

  /** Differs after each change of `entries`. */
  get revision(): number {
    return this.#revision
  }

  /**
   * Takes over the changes of other processes. Returns the changed keys with their previous values.
   */
  refresh(): ReadonlyMap<Key, Value | undefined> {
    const before = new Map<Key, Value | undefined>()
    for (const [name, text] of this.#shared?.changes() ?? []) {
      const key = name as Key
      this.#revision += 1
      before.set(key, this.#entries.get(key))
      this.#entries.delete(key)
      if (text === undefined) continue
      for (const entry of this.#form.decode(parse(text))) this.#entries.set(...entry)
    }
    return before
  }

  /**
   * Adds or replaces an entry. Resolves when it is durable, or with false if another process has
   * removed it; then it stays removed. Rejects an entry with which the document could not be opened again.
   */
  async put(key: Key, value: Value): Promise<boolean> {
    const text = this.#checkedTextOf(key, value)
    const before = this.#entries.get(key)
    const isKnown = this.#entries.delete(key)
    this.#entries.set(key, value)
    this.#revision += 1
    if (this.#shared === undefined) {
      await this.#writeWhole()
      return true
    }
    try {
      return await this.#shared.put(key, text, { isKnown })
    } catch (error) {
      // An entry that could not be stored is undone, unless it was changed again in the meantime.
      if (this.#entries.get(key) === value) {
        this.#revision += 1
        if (before === undefined) this.#entries.delete(key)
        else this.#entries.set(key, before)
      }
      throw error
    }
  }

  /** Removes an entry at once. `durable` resolves when that would survive a crash. */
  remove(key: Key): { readonly wasThere: boolean; readonly durable: Promise<void> } {
    const wasThere = this.#entries.delete(key)
    this.#revision += 1
    if (this.#shared !== undefined) return this.#shared.remove(key)
    return { wasThere, durable: wasThere ? this.#writeWhole() : Promise.resolve() }
  }

  #writeWhole(): Promise<void> {
    return this.#whole.write(this.#form.encode([...this.#entries]))
  }

  #checkedTextOf(key: Key, value: Value): string {
    const text = this.#textOf(key, value)
    try {
      this.#form.decode(parse(text))
      return text
    } catch (error) {
      // Its message is about a damaged file.
      if (!(error instanceof MyelinError)) throw error
      const message = `nothing was stored in ${this.#form.path}, because a value is malformed; check the types of the arguments`
      throw new MyelinError(error.code, message, { kind: 'usage' })
    }
  }

  #textOf(key: Key, value: Value): string {
    return JSON.stringify(this.#form.encode([[key, value]]))
  }
}

function parse(text = ''): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
