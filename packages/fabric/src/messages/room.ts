// Limits how long a publication or broadcast waits for one of its receivers. A peer that reads
// slowly sets the pace. A peer whose process stands still is skipped until it reads again. Beyond
// the local network, silence may be an outage of the path, which is waited out.

import { type Clock, withDeadline } from '@myelin/base'
import { ProgressDeadline } from '@myelin/base/progress'
import type { Link } from '@myelin/connections'
import { FabricError } from '@myelin/connections'
import { peerSilenceMs, subscriberTimeoutMs } from '../limits.ts'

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
  const { session } = link
  const timeoutMs = Math.max(peerSilenceMs, 4 * (link.health?.roundTripMs ?? 0))
  let receivedMs = clock.monotonicMs()
  const deadline = new ProgressDeadline(Math.max(subscriberTimeoutMs, session.outageMs), receivedMs)
  while (!isDrained && !link.isStuck) {
    const { deliveredBytes, stats } = session
    if (session.isOpen) session.ping().catch(() => {})
    await whenDrained(link, { clock, signal, timeoutMs }, drained).catch(() =>
      signal?.throwIfAborted(),
    )
    const nowMs = clock.monotonicMs()
    if (session.stats.bytesReceived > stats.bytesReceived) receivedMs = nowMs
    deadline.advance(session.deliveredBytes - deliveredBytes, nowMs)
    const isSilent = nowMs - receivedMs > session.outageMs
    if (!isDrained && (isSilent || nowMs >= deadline.dueMs)) passOver(link, drained)
  }
  if (!isDrained) session.copyQueued()
}

/** The reason that is reported for a skipped peer. */
export function passedOver(): FabricError {
  const message = 'the peer was skipped, because it does not read its messages'
  return new FabricError('FABRIC_UNREACHABLE', message, { kind: 'recoverable' })
}

function passOver(link: Link, drained: Promise<void>): void {
  link.isStuck = true
  void drained.then(() => {
    link.isStuck = false
  })
}
