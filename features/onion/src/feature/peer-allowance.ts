// How much work with its private keys an agent does for each peer. Each packet and each route costs it a tenth of a
// millisecond, and a peer almost nothing if it sends rubbish.

import { type Clock, type Rate, RecentMap, TokenBucket } from '@myelin/base'

const peersMax = 4096

export class PeerAllowance {
  readonly #clock: Clock
  readonly #rate: Rate
  readonly #buckets = new RecentMap<string, TokenBucket>(peersMax)

  constructor(clock: Clock, rate: Rate) {
    this.#clock = clock
    this.#rate = rate
  }

  /** Returns false if the peer has had its share. */
  take(peer: string): boolean {
    const nowMs = this.#clock.monotonicMs()
    return this.#buckets.take(peer, () => new TokenBucket(this.#rate, nowMs)).take(1, nowMs)
  }
}
