// A JSON document in a store. Every change writes the whole document, and writes happen one after
// the other.

import { Mutex, type Store, utf8Decode, utf8Encode } from '@myelin/base'

export class StoredDocument {
  readonly #store: Store
  readonly #path: string
  readonly #writeMutex = new Mutex()

  constructor(store: Store, path: string) {
    this.#store = store
    this.#path = path
  }

  /** Returns undefined if there is no document, and `{ value: undefined }` if it is not JSON. */
  async read(): Promise<{ readonly value: unknown } | undefined> {
    const bytes = await this.#store.get(this.#path)
    if (bytes === undefined) return undefined
    try {
      return { value: JSON.parse(utf8Decode(bytes) ?? '') as unknown }
    } catch {
      return { value: undefined }
    }
  }

  /**
   * Resolves when `value`, as it is at the time of the call, is durable. A failed write does not
   * stop later ones.
   */
  write(value: unknown): Promise<void> {
    const bytes = utf8Encode(`${JSON.stringify(value, null, 2)}\n`)
    return this.#writeMutex.run(() => this.#store.put(this.#path, bytes))
  }
}
