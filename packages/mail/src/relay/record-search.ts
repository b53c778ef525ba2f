// Looks for peer records of agents that have mail waiting: of agents without a known record, and
// newer records of others. Paths ask as often as they try, but peers are only asked now and then.

import { type Clock, emptyBytes } from '@myelin/base'
import { type AgentId, decodePeerRecord } from '@myelin/identity'
import { recordRenewalMs, recordSearchMs, recordsKeptMax } from './limits.ts'
import type { PeerRecordStore } from './record-store.ts'

/** The parts of a record search. */
export interface RecordSearchParts {
  readonly book: PeerRecordStore
  readonly clock: Clock
  /** Asks peers that may know the record. The result is verified. */
  ask(agent: AgentId): Promise<Uint8Array | undefined>
  /** Called when the record of an agent was found. */
  found(agent: AgentId): void
}

/** Searches for peer records. */
export class RecordSearch {
  readonly #parts: RecordSearchParts
  readonly #askedMs = new Map<AgentId, number>()

  constructor(parts: RecordSearchParts) {
    this.#parts = parts
  }

  /** Returns at once. `found` is called if there is a record. */
  look(agent: AgentId): void {
    const { book, clock } = this.#parts
    const nowMs = clock.monotonicMs()
    const pauseMs = book.get(agent) === undefined ? recordSearchMs : recordRenewalMs
    if (nowMs < (this.#askedMs.get(agent) ?? Number.NEGATIVE_INFINITY) + pauseMs) return
    if (this.#askedMs.size >= recordsKeptMax) this.#askedMs.clear()
    this.#askedMs.set(agent, nowMs)
    // Peers that cannot answer now are asked again later.
    this.#look(agent).catch(() => {})
  }

  async #look(agent: AgentId): Promise<void> {
    const { ask, book, found } = this.#parts
    const record = decodePeerRecord((await ask(agent)) ?? emptyBytes)
    if (!record.ok || record.value.agent !== agent || !book.learn(record.value)) return
    found(agent)
  }
}
