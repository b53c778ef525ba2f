// Gives readers the changes of a vault as they take effect. They read from the store at their own
// pace, and get only what is on the disk, so a cursor holds after a crash.

import { type Clock, stoppable } from '@myelin/base'
import type { VaultChange } from '../changes.ts'
import { VaultError } from '../errors.ts'
import {
  type Bookmark,
  type ChangePage,
  ChangePages,
  type ChangePagesParts,
  type WatchedVaultChange,
} from './change-pages.ts'

export interface VaultChangesOptions {
  readonly prefix?: string | undefined
  /** The cursor of the last change that you have, or `''` to begin with a reset. */
  readonly after?: string | undefined
  /** Ends the loop, without an error. */
  readonly signal?: AbortSignal | undefined
}

export interface ChangeFeedParts extends ChangePagesParts {
  /** With timers, a reader that is far behind lets other work go on. */
  readonly clock: Pick<Clock, 'wallMs'> & Partial<Pick<Clock, 'setTimer'>>
}

/** Pages that a reader gets in a row before other work has its turn. */
const pagesInRowMax = 4

export class ChangeFeed {
  pages: ChangePages
  #parts: ChangeFeedParts
  #isClosed = false

  constructor(parts: ChangeFeedParts) {
    this.#parts = parts
    this.pages = new ChangePages(parts)
  }

  /** Readers go on in a new opening of the store. They have got only what is on the disk. */
  load(parts: ChangeFeedParts): void {
    const { journal } = this.#parts.replica
    this.#parts = parts
    this.pages = new ChangePages(parts)
    journal.wake()
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** With `isFromFirst`, it begins with the first change that the copy has. */
  changes(
    { prefix = '', after, signal }: VaultChangesOptions,
    isFromFirst = false,
  ): AsyncGenerator<WatchedVaultChange> {
    if (typeof prefix !== 'string') throw new VaultError('VAULT_INPUT', 'a prefix is a string')
    // The body of a generator would run only at the first `next`.
    const begin = () => (isFromFirst ? this.pages.first() : this.pages.bookmark(after))
    const from = this.#isClosed ? { position: undefined } : begin()
    return stoppable((ended) => this.#follow(from, prefix, ended), signal)
  }

  /**
   * Resolves with the next page that has changes. After `signal`, or when the vault closes, it
   * resolves with one that may have none.
   */
  async next(from: Bookmark, prefix: string, signal?: AbortSignal): Promise<ChangePage> {
    for (;;) {
      const { store } = this.#parts
      try {
        return await this.#next(from, prefix, signal)
      } catch (error) {
        if (store.failure === undefined) throw error
        const isOver = () => this.#isClosed || signal?.aborted === true
        while (store === this.#parts.store && !isOver()) await this.#change(signal)
        if (isOver()) return { changes: [], next: from, isLast: true }
      }
    }
  }

  async #next(from: Bookmark, prefix: string, signal?: AbortSignal): Promise<ChangePage> {
    const { store } = this.#parts
    let page: ChangePage = { changes: [], next: from, isLast: false }
    for (let inRow = 1; !this.#isClosed; inRow += 1) {
      if (store.failure !== undefined) throw store.failure
      page = this.pages.read(page.next, prefix)
      if (page.changes.length > 0 || signal?.aborted) break
      if (page.isLast) await this.#change(signal)
      else if (inRow % pagesInRowMax === 0) await this.#pause(signal)
      if (page.isLast) inRow = 0
    }
    if (!this.#isClosed) await store.settled()
    return this.#isClosed ? { changes: [], next: from, isLast: true } : page
  }

  /** For a reader that remembers only a place: the changes of whole batches behind it. */
  async batchesAfter(
    after: number,
    signal?: AbortSignal,
  ): Promise<{ readonly changes: readonly VaultChange[]; readonly after: number }> {
    while (this.#parts.store.size <= after && !this.#isClosed && !signal?.aborted)
      await this.#change(signal)
    const { store } = this.#parts
    if (store.size <= after || this.#isClosed) return { changes: [], after }
    // Corrections may have followed the last batch that the reader has.
    let from: Bookmark = { position: { place: after, step: 0 }, lenientTo: store.size }
    const changes: VaultChange[] = []
    for (;;) {
      const page = this.pages.read(from, '')
      for (const { kind, ...change } of page.changes)
        if (kind !== 'reset') changes.push({ ...change, kind })
      from = page.next
      const { position, afterKey } = from
      const isWhole =
        position !== undefined && position.count === undefined && afterKey === undefined
      if (isWhole && position.place > after) return { changes, after: position.place }
    }
  }

  close(): void {
    this.#isClosed = true
    this.#parts.replica.journal.wake()
  }

  async *#follow(
    from: Bookmark,
    prefix: string,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<WatchedVaultChange> {
    const isOver = () => this.#isClosed || signal?.aborted === true
    for (let [bookmark, inRow] = [from, 1]; !isOver(); inRow += 1) {
      const page = await this.next(bookmark, prefix, signal)
      for (const change of page.changes) {
        if (isOver()) return
        yield change
      }
      bookmark = page.next
      if (page.isLast) inRow = 0
      else if (inRow % pagesInRowMax === 0 && !isOver()) await this.#pause(signal)
    }
  }

  async #pause(signal: AbortSignal | undefined): Promise<void> {
    const { clock } = this.#parts
    if (clock.setTimer === undefined) return
    const timer = clock.setTimer(0, () => this.#parts.replica.journal.wake(), { keepsAlive: true })
    await this.#change(signal)
    timer.cancel()
  }

  async #change(signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const stop = () => resolve()
    using _listener = this.#parts.replica.journal.listen(stop)
    signal?.addEventListener('abort', stop, { once: true })
    await promise
    signal?.removeEventListener('abort', stop)
  }
}
