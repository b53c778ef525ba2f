// The behaviour of peers: limits for their requests, and which ones are ignored for a while because
// of too many faults.

import { type Rate, RecentMap, TokenBucket } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import {
  accusationRate,
  exchangeRate,
  faultRate,
  ledgerPeersMax,
  muteMs,
  refutationRate,
} from './limits.ts'

const rates = {
  fault: faultRate,
  exchange: exchangeRate,
  accusation: accusationRate,
  refutation: refutationRate,
} as const
export type Deed = keyof typeof rates

interface Conduct {
  readonly left: Partial<Record<Deed, TokenBucket>>
  mutedUntilMs: number
}

export class Ledger {
  readonly #peers = new RecentMap<AgentId, Conduct>(ledgerPeersMax)

  /** Whether the peer may do this now. The request is counted. */
  allows(peer: AgentId, deed: Deed, nowMs: number): boolean {
    const { left } = this.#take(peer)
    const rate: Rate = rates[deed]
    left[deed] ??= new TokenBucket(rate, nowMs)
    return left[deed].take(1, nowMs)
  }

  /** Call this when the peer has broken a rule. Returns true if it is ignored from now on. */
  fault(peer: AgentId, nowMs: number): boolean {
    if (this.allows(peer, 'fault', nowMs)) return false
    this.#take(peer).mutedUntilMs = nowMs + muteMs
    return true
  }

  isMuted(peer: AgentId, nowMs: number): boolean {
    return (this.#peers.peek(peer)?.mutedUntilMs ?? 0) > nowMs
  }

  #take(peer: AgentId): Conduct {
    return this.#peers.take(peer, () => ({ left: {}, mutedUntilMs: 0 }))
  }
}
