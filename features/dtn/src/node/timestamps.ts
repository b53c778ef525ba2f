// Creation timestamps (RFC 9171 §4.2.7). No two bundles of one source have the same.

import type { Clock, Random } from '@myelin/base'
import { type CreationTimestamp, dtnEpochMs } from '../bundle/primary-block.ts'

export interface TimestampParts {
  readonly clock: Clock
  readonly random: Random
  readonly hasClock?: boolean
}

export class Timestamps {
  readonly #parts: TimestampParts
  #timeMs = 0
  #sequence = 0

  constructor(parts: TimestampParts) {
    this.#parts = parts
  }

  next(): CreationTimestamp {
    const { clock, random, hasClock = true } = this.#parts
    if (!hasClock) {
      // The random number alone distinguishes bundles, even after a restart.
      const { buffer } = random.fill(new Uint8Array(8))
      return { timeMs: 0, sequence: Number(new DataView(buffer).getBigUint64(0) >> 11n) }
    }
    const nowMs = clock.wallMs() - dtnEpochMs
    // If the clock is set back, no timestamp is used twice.
    this.#sequence = nowMs > this.#timeMs ? 0 : this.#sequence + 1
    this.#timeMs = Math.max(this.#timeMs, nowMs)
    return { timeMs: this.#timeMs, sequence: this.#sequence }
  }
}
