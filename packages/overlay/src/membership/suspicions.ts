// Suspects, and when they count as failed. With fewer accusers, a suspect has more time to refute
// (Lifeguard §IV.B), because a slow member accuses alone. A claim that a member has failed is not
// accepted from others: each member decides this itself.

import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Accusation } from './accusation.ts'
import { accusersMax, transferBytesPerMs } from './limits.ts'
import type { Entry, MemberTable } from './member-table.ts'
import type { MembershipOptions } from './ports.ts'

export interface SuspicionParts {
  readonly clock: Clock
  readonly options: Required<MembershipOptions>
  readonly table: MemberTable
  progress(agent: AgentId): number
  suspected(entry: Entry): void
  failed(entry: Entry): void
}

/** With a single accuser, the time is this many times as long as with enough of them. */
const timeoutFactorMax = 6

export class Suspicions {
  readonly #parts: SuspicionParts
  /** The progress of each suspect when its time began. */
  readonly #startBytes = new WeakMap<Entry, number>()

  constructor(parts: SuspicionParts) {
    this.#parts = parts
  }

  /** Returns true for a new accusation that others should hear. */
  add(entry: Entry, accusation: Accusation): boolean {
    const { clock, table, suspected } = this.#parts
    entry.accusations ??= new Map()
    const { accusations } = entry
    if (accusations.has(accusation.accuser) || accusations.size >= accusersMax) return false
    accusations.set(accusation.accuser, accusation)
    if (entry.state === 'alive') {
      this.#begin(entry)
      table.change(entry, 'suspect', clock.wallMs())
      suspected(entry)
    }
    if (entry.state === 'suspect') this.#wait(entry)
    return accusations.size <= this.#accusersNeeded() + 1
  }

  clear(entry: Entry): void {
    entry.verdict?.cancel()
    entry.verdict = undefined
    entry.accusations = undefined
  }

  /** How long a suspect has from the first accusation, with this number of accusers. */
  timeoutMs(accusers: number): number {
    const { options, table } = this.#parts
    const scale = Math.max(1, Math.log10(table.living + 1))
    const leastMs = options.suspicionFactor * scale * options.probeMs
    const needed = this.#accusersNeeded()
    if (needed === 0 || accusers > needed) return leastMs
    const share = Math.log(accusers) / Math.log(needed + 1)
    return leastMs * (timeoutFactorMax - (timeoutFactorMax - 1) * share)
  }

  /** In addition to the first; none if there are too few members. */
  #accusersNeeded(): number {
    const needed = Math.max(0, this.#parts.options.suspicionFactor - 2)
    return this.#parts.table.living - 1 < needed ? 0 : needed
  }

  #begin(entry: Entry): void {
    entry.suspectedMs = this.#parts.clock.monotonicMs()
    this.#startBytes.set(entry, this.#parts.progress(entry.presence.agent))
  }

  #wait(entry: Entry): void {
    const { clock, options, failed, progress } = this.#parts
    entry.verdict?.cancel()
    const waitedMs = clock.monotonicMs() - entry.suspectedMs
    const leftMs = Math.max(0, this.timeoutMs(entry.accusations?.size ?? 1) - waitedMs)
    const dueMs = clock.monotonicMs() + leftMs
    entry.verdict = clock.setTimer(leftMs, () => {
      const movedBytes = progress(entry.presence.agent) - (this.#startBytes.get(entry) ?? 0)
      const isBusy = movedBytes > transferBytesPerMs * (dueMs - entry.suspectedMs)
      // The refutation may wait behind a transfer, or this process was asleep and has missed it. So
      // the suspect gets its time once more.
      if (isBusy || clock.monotonicMs() - dueMs > options.probeMs) {
        this.#begin(entry)
        this.#wait(entry)
        return
      }
      failed(entry)
    })
  }
}
