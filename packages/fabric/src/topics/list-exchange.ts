// Both sides send their lists of subscriptions as soon as a session opens, and an empty list is not
// sent. So only a round trip shows that both have registered the session and know each other's list.

import { type Clock, kib, withDeadline } from '@myelin/base'
import type { Link } from '@myelin/connections'
import { queuedRoundTrip } from './round-trip.ts'

/** A session of this age has exchanged its lists, or its peer is not waited for any longer. */
const exchangeMs = 10_000
/** Up to this much, a new session queues nothing that a ping could overtake. */
const unqueuedBytesMax = 16 * kib

export class ListExchange {
  readonly #clock: Clock
  readonly #exchanges = new WeakMap<Link, Promise<void> | 'done'>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Undefined if there is nothing to wait for. Never rejects: the end of a session ends its exchange. */
  pending(link: Link): Promise<void> | undefined {
    const known = this.#exchanges.get(link)
    if (known !== undefined) return known === 'done' ? undefined : known
    const timeoutMs = link.openedMs + exchangeMs - this.#clock.monotonicMs()
    if (timeoutMs <= 0) return undefined
    const done = () => void this.#exchanges.set(link, 'done')
    const exchange = this.#roundTrip(link, timeoutMs).then(done, done)
    this.#exchanges.set(link, exchange)
    return exchange
  }

  async #roundTrip({ session }: Link, timeoutMs: number): Promise<void> {
    await withDeadline(session.ping(), { clock: this.#clock, timeoutMs, what: 'the peer' })
    const { bytesSent, bytesReceived } = session.stats
    if (bytesSent + bytesReceived <= unqueuedBytesMax) return
    // A long list may be queued on either side.
    await queuedRoundTrip(session)
  }
}
