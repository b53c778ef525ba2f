// Peers that answer nothing. Their rules may forbid them to accept our messages, and an agent that
// keeps sending then looks like an attacker. Such peers therefore get only an occasional message.

import { type Clock, RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'

const peersMax = 4096
/** Membership notices a failed peer after fewer messages. */
const unansweredMax = 30
const againMs = 30_000
const triesOfSession = 5

export class Silence {
  readonly #clock: Clock
  readonly #unanswered = new RecentMap<AgentId, { count: number; lastMs: number }>(peersMax)

  constructor(clock: Clock) {
    this.#clock = clock
  }

  heard(from: AgentId): void {
    this.#unanswered.delete(from)
  }

  /** Called for a new session. The peer's rules may have changed, which a few messages show. */
  met(peer: AgentId): void {
    const sent = this.#unanswered.peek(peer)
    if (sent !== undefined) sent.count = Math.min(sent.count, unansweredMax - triesOfSession)
  }

  isSilent(peer: AgentId): boolean {
    return (this.#unanswered.peek(peer)?.count ?? 0) >= unansweredMax
  }

  /** Returns whether another message may be sent, and counts it. */
  allows(to: AgentId): boolean {
    const nowMs = this.#clock.monotonicMs()
    const sent = this.#unanswered.take(to, () => ({ count: 0, lastMs: 0 }))
    if (sent.count >= unansweredMax && nowMs - sent.lastMs < againMs) return false
    sent.count += 1
    sent.lastMs = nowMs
    return true
  }
}
