// Decisions by the protocol of the cluster: proposes one, and waits for its outcome no longer than
// the vote can take.

import { type Clock, hexEncode, isBytes, type Random, withDeadline } from '@myelin/base'
import { ConsensusError, type StoredDecision, type StoreEvent } from '@myelin/consensus'
import { refusal } from '../call-errors.ts'
import type { ClusterStore } from '../cluster-store.ts'
import { voteEndMs } from '../limits.ts'

export interface AgreedDecisionsParts {
  readonly id: string
  readonly clock: Clock
  readonly random: Random
}

export interface Proposing {
  readonly topic: string
  readonly value: Uint8Array
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

export class AgreedDecisions {
  readonly #parts: AgreedDecisionsParts
  readonly #waiting = new Map<string, (decision: StoredDecision) => void>()

  constructor(parts: AgreedDecisionsParts) {
    this.#parts = parts
  }

  changed(event: StoreEvent): void {
    if (event.kind === 'decision' && event.decision.outcome !== 'open')
      this.#waiting.get(event.id)?.(event.decision)
  }

  async propose(store: ClusterStore, proposing: Proposing): Promise<StoredDecision> {
    const { id: by, clock, random } = this.#parts
    const { topic, value, timeoutMs: ttlMs, signal } = proposing
    const isTerm = ttlMs >= 0 && (store.level === 'pbft' || Number.isFinite(ttlMs))
    const mend = 'check its value and its timeoutMs'
    if (!isTerm || (store.outside !== undefined && !isBytes(value))) throw refusal('proposal', mend)
    const wanted = hexEncode(random.fill(new Uint8Array(8)))
    const proposal = { id: wanted, by, topic, value, voters: await store.voters(), ttlMs }
    const { isDone, id = wanted } = await store.do({ op: 'propose', ...proposal })
    // The outcome under this id would be that of another member's proposal, or never come.
    if (!isDone && store.level === 'pbft') throw refusal('proposal', mend)
    const made = store.decisions.get(id)
    if (made !== undefined && made.outcome !== 'open') return made
    const { promise, resolve } = Promise.withResolvers<StoredDecision>()
    this.#waiting.set(id, resolve)
    try {
      const timeoutMs = ttlMs + voteEndMs
      return await withDeadline(promise, { clock, signal, timeoutMs, what: 'the vote' })
    } catch (cause) {
      signal.throwIfAborted()
      const fault = store.health().find(({ state }) => state === 'fault')?.says
      const why = fault ?? 'this agent has heard nothing from a quorum'
      const message = `the vote ${id} has not ended in its time: ${why}; the others may have decided, see "decisions"`
      throw new ConsensusError('CONSENSUS_NO_QUORUM', message, { kind: 'recoverable', cause })
    } finally {
      this.#waiting.delete(id)
    }
  }
}
