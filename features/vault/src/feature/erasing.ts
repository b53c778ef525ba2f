// Cleans a copy soon after it has got a checkpoint, also after a restart. An agent that never runs for a
// whole day would otherwise keep what an owner has erased.

import {
  type Clock,
  describeError,
  type Logger,
  type Timer,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import type { VaultStore } from '../ports.ts'
import type { Vault } from '../vault.ts'
import { erasingDelayMs, historyMs } from './limits.ts'

export interface ErasingParts {
  readonly vault: Vault
  readonly store: VaultStore
  readonly clock: Clock
  readonly logger: Logger
}

/** The number of the last list by which the copy was cleaned here. */
const recordName = 'erased'

export class Erasing implements Disposable {
  readonly #parts: ErasingParts
  #timer: Timer | undefined
  #isClosed = false

  constructor(parts: ErasingParts) {
    this.#parts = parts
    this.lookSoon()
  }

  lookSoon(): void {
    const { vault, store, clock } = this.#parts
    const { gaps } = vault.replica
    if (this.#timer !== undefined || this.#isClosed || !gaps.hasCheckpoint) return
    if (utf8Decode(store.record(recordName) ?? new Uint8Array(0)) === String(gaps.number)) return
    this.#timer = clock.setTimer(erasingDelayMs, () => void this.#erase())
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  async #erase(): Promise<void> {
    const { vault, store, logger } = this.#parts
    const { gaps, checkpoints } = vault.replica
    const { number } = gaps
    try {
      if (!checkpoints.isPending) {
        await vault.clean(historyMs)
        store.write(() => store.keepRecord(recordName, utf8Encode(String(number))))
      }
      this.#timer = undefined
      this.lookSoon()
    } catch (error) {
      const fields = { vault: vault.id, reason: describeError(error) }
      if (!this.#isClosed) logger.log('warn', 'vault-not-cleaned', fields)
    }
  }
}
