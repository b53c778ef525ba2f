// Rates the peers that deliver messages, as in gossipsub v1.1. Time and new messages improve the
// score. Forged messages and bad behaviour lower it. With a negative
// score a peer is removed from topics, further down it gets no messages, and finally its messages
// are ignored.
//
// The penalty for missing deliveries (P3) is left out, because on quiet topics it would affect
// honest peers. That for many peers of one network (P6) would silence a mesh behind one NAT, so
// topic-mesh.ts replaces such peers instead, as far as others are there.

import { RecentMap, TokenBucket } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { peerRate, scoredPeersMax } from './limits.ts'

const weights = {
  meshSecond: 0.01,
  newMessage: 0.5,
  falseMessage: -10,
  badManners: -10,
} as const
const caps = { meshSeconds: 3600, newMessages: 100 } as const
/** Old events lose this much weight per second. */
const decay = 0.99
/** Offences that also happen to honest peers. */
const mannersFree = 3

/** Below these scores, a peer is offered no messages, gets none, and is ignored. */
export const thresholds = { gossip: -10, publish: -50, hear: -80, exchange: 10 } as const

interface Conduct {
  newMessages: number
  falseMessages: number
  offences: number
  meshSinceMs: number | undefined
  readonly bucket: TokenBucket
}

export class Scores {
  readonly #peers = new RecentMap<AgentId, Conduct>(scoredPeersMax)

  of(peer: AgentId, nowMs: number): number {
    const conduct = this.#peers.peek(peer)
    if (conduct === undefined) return 0
    const { newMessages, falseMessages, offences, meshSinceMs = nowMs } = conduct
    const meshSeconds = Math.min(caps.meshSeconds, (nowMs - meshSinceMs) / 1000)
    const excess = Math.max(0, offences - mannersFree)
    return (
      meshSeconds * weights.meshSecond +
      newMessages * weights.newMessage +
      falseMessages ** 2 * weights.falseMessage +
      excess ** 2 * weights.badManners
    )
  }

  /** Whether the peer may send one more message. `share` is less than 1 for cheaper ones. */
  mayTalk(peer: AgentId, nowMs: number, share = 1): boolean {
    return this.#take(peer, nowMs).bucket.take(share, nowMs)
  }

  broughtNew(peer: AgentId, nowMs: number): void {
    const conduct = this.#take(peer, nowMs)
    conduct.newMessages = Math.min(caps.newMessages, conduct.newMessages + 1)
  }

  broughtFalse(peer: AgentId, nowMs: number): void {
    this.#take(peer, nowMs).falseMessages += 1
  }

  offended(peer: AgentId, nowMs: number): void {
    this.#take(peer, nowMs).offences += 1
  }

  /** Call this when the peer was added to a topic or is in none any more. */
  inMesh(peer: AgentId, isIn: boolean, nowMs: number): void {
    const conduct = this.#take(peer, nowMs)
    if (isIn) conduct.meshSinceMs ??= nowMs
    else conduct.meshSinceMs = undefined
  }

  /** Call this once in each heartbeat. Old events lose weight. */
  refresh(seconds: number): void {
    const left = decay ** seconds
    for (const conduct of this.#peers.values()) {
      conduct.newMessages *= left
      conduct.falseMessages *= left
      conduct.offences *= left
    }
  }

  #take(peer: AgentId, nowMs: number): Conduct {
    return this.#peers.take(peer, () => ({
      newMessages: 0,
      falseMessages: 0,
      offences: 0,
      meshSinceMs: undefined,
      bucket: new TokenBucket(peerRate, nowMs),
    }))
  }
}
