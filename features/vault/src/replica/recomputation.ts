// Computes the entries again when it has changed which batches count. That reads the whole store, so
// the requests of many batches that arrive together are gathered.

import { decodeWithdrawal, isWithdrawal } from '../batches/content.ts'
import { mergesAtOnceMax } from '../limits.ts'
import type { VaultStore } from '../ports.ts'
import type { Logs } from './logs.ts'
import type { Merger } from './merger.ts'
import { storedBatches } from './stored-batches.ts'
import type { Valueless } from './valueless.ts'
import type { Verdicts } from './verdicts.ts'

export interface RecomputationParts {
  readonly store: VaultStore
  readonly logs: Logs
  readonly verdicts: Pick<Verdicts, 'isOverstepping'>
  readonly merger: Pick<Merger, 'correct' | 'mergeAgain' | 'mergeAnew'>
  readonly valueless: Pick<Valueless, 'addCleaned'>
}

/** All calls but `gather` belong into a change of the store. */
export class Recomputation {
  /** How often `run` has run. */
  count = 0
  readonly #parts: RecomputationParts
  /** The number of requests within `gather`. */
  #requests: number | undefined

  constructor(parts: RecomputationParts) {
    this.#parts = parts
  }

  get isGathering(): boolean {
    return this.#requests !== undefined
  }

  /** Calls `work`. After its first few requests, the entries are computed only once, at the end. */
  gather(work: () => void): void {
    this.#requests = 0
    try {
      work()
    } finally {
      const isDue = this.#requests > mergesAtOnceMax
      this.#requests = undefined
      if (isDue) this.#parts.store.write(() => this.run())
    }
  }

  /** Runs at once, or at the end of `gather`. */
  request(): void {
    if (this.#requests !== undefined) this.#requests += 1
    if ((this.#requests ?? 0) <= mergesAtOnceMax) this.run()
  }

  /** Makes the entries follow from the batches that count at present. */
  run(): void {
    const { merger, valueless } = this.#parts
    this.count += 1
    this.#withdrawAgain()
    merger.correct((correction) => merger.mergeAgain(correction))
    valueless.addCleaned()
  }

  /** Replaces entries that cannot be trusted. Readers of changes get a reset. */
  rebuild(): void {
    const { merger } = this.#parts
    this.#withdrawAgain()
    merger.correct((correction) => merger.mergeAnew(correction))
  }

  /** A withdrawal needs the right to write, or an agent could erase its work after its revocation. */
  #withdrawAgain(): void {
    const { store, logs, verdicts } = this.#parts
    logs.clearWithdrawn()
    for (const [batch, head] of storedBatches(store)) {
      const withdrawal = isWithdrawal(batch.content) ? decodeWithdrawal(batch.content) : undefined
      if (!withdrawal?.ok || verdicts.isOverstepping(head, batch.id)) continue
      const { instance, batches } = withdrawal.value
      const ids = batches.map(({ id }) => id)
      logs.withdraw({ writer: head.writer, instance }, ids)
    }
    logs.keepWithdrawn()
  }
}
