// Limits how long a publication or broadcast waits for one of its receivers. A peer that reads
// slowly sets the pace. A peer whose process stands still is skipped until it reads again.

import { type Clock, sleep, withDeadline } from '@myelin/base'
import type { Link } from '../connections/links.ts'
import { FabricError } from '../errors.ts'
import { pacedLookMs, peerSilenceMs, subscriberPatienceMs } from '../limits.ts'

export interface RoomOptions {
  readonly clock: Clock
  readonly signal?: AbortSignal | undefined
}

/** Waits until the session has room for more. However that ends, the caller may reuse its payload. */
export async function whenDrained(
  link: Link,
  options: RoomOptions & { readonly timeoutMs?: number },
  drained: Promise<void> = link.drained(),
): Promise<void> {
  try {
    await withDeadline(drained, { ...options, what: 'the peer to read' })
  } catch (error) {
    link.session.copyQueued()
    throw error
  }
}

/**
 * Resolves when the session has room for more, or when the peer has been silent for too long;
 * `link.isStuck` is then true.
 */
export async function roomOf(link: Link, { clock, signal }: RoomOptions): Promise<void> {
  const drained = link.drained()
  let isDrained = false
  void drained.then(() => {
    isDrained = true
  })
  const timeoutMs = Math.max(peerSilenceMs, 4 * (link.health.roundTripMs ?? 0))
  let sentBytes = link.session.stats.bytesSent
  let movedMs = clock.monotonicMs()
  while (!isDrained && !link.isStuck) {
    let isThere = false
    link.session.ping().then(
      () => {
        isThere = true
      },
      () => {},
    )
    await whenDrained(link, { clock, signal, timeoutMs }, drained).catch(() =>
      signal?.throwIfAborted(),
    )
    const { bytesSent } = link.session.stats
    const nowMs = clock.monotonicMs()
    // Pings and flow-control credit leave as well, so small amounts do not count.
    if (bytesSent - sentBytes > movedBytesMin) movedMs = nowMs
    sentBytes = bytesSent
    const isMoving = nowMs - movedMs < subscriberPatienceMs
    if (!isDrained && !(isThere && isMoving)) passOver(link, drained)
  }
  if (!isDrained) link.session.copyQueued()
}

/** Ends a session. Messages that the peer's rate limits hold back get time until `endMs`. */
export async function closeWhenSent({ session }: Link, clock: Clock, endMs: number): Promise<void> {
  while (session.isHeldBack && session.stats.queuedBytes > 0 && clock.monotonicMs() < endMs)
    await sleep(clock, Math.min(pacedLookMs, endMs - clock.monotonicMs()))
  await session.close('SESSION_GOING_AWAY')
}

/** The reason that is reported for a skipped peer. */
export function passedOver(): FabricError {
  const message = 'the peer was skipped, because it does not read its messages'
  return new FabricError('FABRIC_UNREACHABLE', message, { kind: 'recoverable' })
}

/** Bytes that may leave between two checks although the queue does not move. */
const movedBytesMin = 4096

function passOver(link: Link, drained: Promise<void>): void {
  link.isStuck = true
  void drained.then(() => {
    link.isStuck = false
  })
}
