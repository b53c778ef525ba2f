// What follows each batch that a copy takes: the callbacks of `vault.watch`, the index of the keys and
// the tree of the batches. None of them can undo the batch by throwing.

import { isPromise } from '@myelin/base'
import type { Batch } from '../batches/batch.ts'
import type { Taken } from '../replica/replica.ts'

/** A batch that this copy has taken. */
export interface VaultNews {
  readonly batch: Batch
  readonly taken: Taken
}

export interface WatchersParts {
  readonly index: { took(batch: Batch, taken: Taken): void }
  readonly tree: { keepUp(): void }
  watcherFailed?(error: unknown): void
}

export class Watchers {
  readonly #watchers = new Set<(news: VaultNews) => void>()
  #parts!: WatchersParts

  /** Call this for each opening of the store. The callbacks stay. */
  load(parts: WatchersParts): void {
    this.#parts = parts
  }

  add(watcher: (news: VaultNews) => void): Disposable {
    this.#watchers.add(watcher)
    return { [Symbol.dispose]: () => void this.#watchers.delete(watcher) }
  }

  notify(batch: Batch, taken: Taken): void {
    const failed = (error: unknown) => this.#parts.watcherFailed?.(error)
    for (const watcher of this.#watchers)
      try {
        const result: unknown = watcher({ batch, taken })
        if (isPromise(result)) result.catch(failed)
      } catch (error) {
        failed(error)
      }
    try {
      this.#parts.index.took(batch, taken)
      this.#parts.tree.keepUp()
    } catch (error) {
      // The batch is taken all the same, and both catch up when they are needed.
      failed(error)
    }
  }
}
