// Round trips that wait behind queued messages. An empty change of subscriptions serves for that with every release.

import { type Clock, kib, withDeadline } from '@myelin/base'
import type { Link } from '@myelin/connections'
import type { RequestOptions } from '@myelin/session'
import { subscriptionsTypeName } from '@myelin/wire'
import type { DeliveryOptions } from '../messages/message.ts'
import { encodeSubscriptions, epochBytes } from './publication-codec.ts'

/** Before 0.3.0, a session wrote this much at once, so a pong proved that it had arrived. */
const shortQueueBytesMax = 256 * kib
/** A queue that stands still for this long waits for the peer's handlers, which no ping has ever done. */
const unreadMs = 3_000

/** Resolves when the peer has received the earlier messages of a priority. A ping would pass the queued ones. */
export async function flush(
  { session }: Link,
  clock: Clock,
  options: DeliveryOptions,
): Promise<void> {
  const pong = withDeadline(session.ping(), { clock, signal: options.signal, what: 'the peer' })
  // The ping has handed over the messages of a pending batch.
  const isQueued = session.stats.queuedBytes > 0
  await Promise.all([pong, isQueued && queuedRoundTrip(session, options)])
}

/** This request changes nothing. It waits behind queued messages, and so does its answer. */
export async function queuedRoundTrip(
  session: Link['session'],
  options?: DeliveryOptions & RequestOptions,
): Promise<void> {
  const epoch = '00'.repeat(epochBytes)
  const frame = encodeSubscriptions({ kind: 'added', epoch, version: 0, patterns: [] })
  await session.request(subscriptionsTypeName, frame, options)
}

/** Returns the round trip of a ping, but not before a short queue has arrived: programs send, ping and exit. */
export async function pingAfterShortQueue({ session }: Link): Promise<number> {
  const pong = session.ping()
  const { queuedBytes } = session.stats
  const isShort = queuedBytes > 0 && queuedBytes <= shortQueueBytesMax && session.outageMs > 0
  const arrived = isShort && queuedRoundTrip(session, { stallMs: unreadMs }).catch(() => {})
  return (await Promise.all([pong, arrived]))[0]
}
