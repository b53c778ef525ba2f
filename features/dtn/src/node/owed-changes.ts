// Changes that have to be written after a failed commit: what has happened in the meantime, and the
// removal of bundles in that commit, which were not confirmed to their senders. There is one entry
// for each bundle, however long the store fails. Pure.

import type { BundleId, StoreChanges } from './ports.ts'

export class OwedChanges {
  readonly #copies = new Map<BundleId, number>()
  readonly #drop = new Map<BundleId, number>()
  readonly #forget = new Set<BundleId>()

  /** In the order in which a store makes them. */
  add({ copies, drop, forget }: Omit<StoreChanges, 'keep'>): void {
    for (const { id, copies: left } of copies) this.#copies.set(id, left)
    for (const { id, untilMs } of drop) {
      this.#drop.set(id, untilMs)
      this.#forget.delete(id)
    }
    for (const id of forget) this.#forget.add(id)
  }

  /** These bundles may have been written, but must not stay. Their senders have kept them. */
  erase(ids: readonly BundleId[]): void {
    this.add({ copies: [], drop: ids.map((id) => ({ id, untilMs: 0 })), forget: ids })
  }

  get isEmpty(): boolean {
    return this.#copies.size + this.#drop.size + this.#forget.size === 0
  }

  get all(): StoreChanges {
    return {
      keep: [],
      copies: Array.from(this.#copies, ([id, copies]) => ({ id, copies })),
      drop: Array.from(this.#drop, ([id, untilMs]) => ({ id, untilMs })),
      forget: [...this.#forget],
    }
  }
}
