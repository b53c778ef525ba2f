// A bundle store in memory. It ends with the process.

import type { BundleId, BundleStore, KeptBundle, KnownBundle, StoreChanges } from './ports.ts'

/** Keeps bundles in memory. */
export class MemoryBundleStore implements BundleStore {
  readonly #kept = new Map<BundleId, KeptBundle>()
  readonly #known = new Map<BundleId, number>()

  kept(): Iterable<KeptBundle> {
    return this.#kept.values()
  }

  known(): Iterable<KnownBundle> {
    return Array.from(this.#known, ([id, untilMs]) => ({ id, untilMs }))
  }

  read(id: BundleId): Uint8Array | undefined {
    return this.#kept.get(id)?.bytes
  }

  async commit({ keep, copies, drop, forget }: StoreChanges): Promise<void> {
    for (const bundle of keep) this.#kept.set(bundle.id, bundle)
    for (const { id, copies: left } of copies) {
      const bundle = this.#kept.get(id)
      if (bundle !== undefined) this.#kept.set(id, { ...bundle, copies: left })
    }
    for (const { id, untilMs } of drop) {
      this.#kept.delete(id)
      this.#known.set(id, untilMs)
    }
    for (const id of forget) this.#known.delete(id)
  }
}
