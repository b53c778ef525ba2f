// Writes changes of the store in batches. Changes that are requested during a commit go into the
// next one, so the speed of the disk determines the size of batches. After a failed commit, no new
// bundles are accepted until the store can be opened again. Other changes, such as deleted bundles,
// are written then.

import { type Clock, describeError, type Timer } from '@myelin/base'
import { DtnError } from '../errors.ts'
import { changesPendingBytesMax, changesPendingMax, storeReopenMs } from '../limits.ts'
import { OwedChanges } from './owed-changes.ts'
import type { BundleStore, StoreChanges } from './ports.ts'

type Pending = { [Kind in keyof StoreChanges]: StoreChanges[Kind][number][] }

export interface JournalParts {
  readonly store: BundleStore
  readonly clock: Clock
  /** Called when the store fails, and again if it keeps failing for another reason. */
  stopped(reason: DtnError): void
  /** Called when it works again. */
  resumed(): void
}

export class Journal {
  readonly #parts: JournalParts
  #pending = nothing()
  #size = 0
  #bytes = 0
  #next = Promise.withResolvers<void>()
  #writing: Promise<void> | undefined
  #stopped: DtnError | undefined
  #owed = new OwedChanges()
  #again: Timer | undefined
  #isClosed = false

  constructor(parts: JournalParts) {
    this.#parts = parts
  }

  get isFull(): boolean {
    const isMuch = this.#size >= changesPendingMax || this.#bytes >= changesPendingBytesMax
    return isMuch || this.#stopped !== undefined
  }

  /** Undefined while the store works. */
  get stoppedBecause(): DtnError | undefined {
    return this.#stopped
  }

  /**
   * Resolves when the change is durable. Rejects with `DTN_STORE` after a failed commit: bundles
   * are not stored then, and all other changes are written later.
   */
  change(changes: Partial<StoreChanges>): Promise<void> {
    if (this.#stopped !== undefined) {
      this.#owe({ ...nothing(), ...changes })
      return Promise.reject(this.#stopped)
    }
    for (const kind of ['keep', 'copies', 'drop', 'forget'] as const) {
      const list: unknown[] = this.#pending[kind]
      for (const change of changes[kind] ?? []) list.push(change)
      this.#size += changes[kind]?.length ?? 0
    }
    for (const { bytes } of changes.keep ?? []) this.#bytes += bytes.length
    // All changes of this turn join the batch.
    this.#writing ??= Promise.resolve().then(() => this.#write())
    return this.#next.promise
  }

  /** Resolves when nothing is waiting any more. A failed store is not tried again. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#again?.cancel()
    while (this.#writing !== undefined) await this.#writing
    if (this.#stopped !== undefined) throw this.#stopped
  }

  async #write(): Promise<void> {
    while (this.#size > 0) {
      const changes = this.#pending
      const { resolve, reject, promise } = this.#next
      // A change that only cleans up may have no caller that waits for it.
      promise.catch(() => {})
      this.#pending = nothing()
      this.#size = 0
      this.#bytes = 0
      this.#next = Promise.withResolvers()
      try {
        await this.#parts.store.commit(changes)
        resolve()
      } catch (cause) {
        this.#owe(changes)
        this.#owe(this.#pending)
        this.#pending = nothing()
        this.#size = 0
        this.#bytes = 0
        const reason = this.#refuse(cause)
        reject(reason)
        this.#next.promise.catch(() => {})
        this.#next.reject(reason)
        this.#next = Promise.withResolvers()
        this.#reopenLater()
      }
    }
    this.#writing = undefined
  }

  #owe({ keep, ...changes }: StoreChanges): void {
    this.#owed.add(changes)
    this.#owed.erase(keep.map(({ id }) => id))
  }

  #refuse(cause: unknown): DtnError {
    const { store, stopped } = this.#parts
    const mend =
      store.reopen === undefined
        ? 'correct this and restart'
        : 'correct this, and it continues by itself'
    const text = `the bundle store has stopped: ${describeError(cause)}; ${mend}`
    const reason = new DtnError('DTN_STORE', text, { kind: 'recoverable', cause })
    const isNews = this.#stopped?.message !== text
    this.#stopped = reason
    if (isNews) stopped(reason)
    return reason
  }

  #reopenLater(): void {
    const { store, clock, resumed } = this.#parts
    if (store.reopen === undefined || this.#isClosed) return
    this.#again = clock.setTimer(storeReopenMs, () => {
      const reopening = this.#reopen().finally(() => {
        this.#writing = undefined
      })
      this.#writing = reopening.then(resumed, (error) => {
        this.#refuse(error)
        this.#reopenLater()
      })
    })
  }

  async #reopen(): Promise<void> {
    const { store } = this.#parts
    store.reopen?.()
    // This includes changes that are added in the meantime.
    while (!this.#owed.isEmpty) {
      const owed = this.#owed
      this.#owed = new OwedChanges()
      try {
        await store.commit(owed.all)
      } catch (error) {
        owed.add(this.#owed.all)
        this.#owed = owed
        throw error
      }
    }
    this.#stopped = undefined
  }
}

function nothing(): Pending {
  return { keep: [], copies: [], drop: [], forget: [] }
}
