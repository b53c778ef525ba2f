// Messages that peers have offered. Those that did not arrive in another way are requested, from
// one peer at a time. A peer that does not deliver what it has offered loses reputation.

import type { AgentId } from '@myelin/identity'
import { idsInFrameMax, offersPerHeartbeat, promiseMs, promisesMax } from './limits.ts'
import { encodeGossip, type MessageId } from './message.ts'
import { type Scores, thresholds } from './scores.ts'
import type { Seen } from './seen.ts'

export interface OffersParts {
  readonly scores: Scores
  readonly seen: Seen
  send(to: AgentId, message: Uint8Array): void
}

export class Offers {
  readonly #parts: OffersParts
  readonly #promises = new Map<MessageId, { readonly by: AgentId; readonly dueMs: number }>()
  /** Offers of each peer since the last heartbeat. */
  readonly #heard = new Map<AgentId, number>()

  constructor(parts: OffersParts) {
    this.#parts = parts
  }

  /** Whether a requested message has yet to arrive. */
  get isWaiting(): boolean {
    return this.#promises.size > 0
  }

  consider(from: AgentId, ids: readonly MessageId[], nowMs: number): void {
    const { scores, seen, send } = this.#parts
    const heard = (this.#heard.get(from) ?? 0) + 1
    this.#heard.set(from, heard)
    if (heard > offersPerHeartbeat || scores.of(from, nowMs) < thresholds.gossip) return
    const room = Math.min(idsInFrameMax, promisesMax - this.#promises.size)
    const wanted = ids.filter((id) => !seen.has(id) && !this.#promises.has(id)).slice(0, room)
    if (wanted.length === 0) return
    for (const id of wanted) this.#promises.set(id, { by: from, dueMs: nowMs + promiseMs })
    send(from, encodeGossip({ kind: 'want', ids: wanted }))
  }

  arrived(id: MessageId): void {
    this.#promises.delete(id)
  }

  /** Call this after each heartbeat: each unfulfilled offer counts once against its peer. */
  refresh(nowMs: number): void {
    this.#heard.clear()
    const broken = new Set<AgentId>()
    for (const [id, { by, dueMs }] of this.#promises) {
      if (dueMs > nowMs) continue
      this.#promises.delete(id)
      broken.add(by)
    }
    for (const peer of broken) this.#parts.scores.offended(peer, nowMs)
  }
}
