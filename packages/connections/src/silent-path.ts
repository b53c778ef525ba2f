// Replaces a session whose path has died in silence and that cannot move. Silence alone may be an
// outage or a busy peer, so the session ends only if its peer answers in a new one and not in it.

import type { Clock } from '@myelin/base'
import { tunnelTransportName } from './detours.ts'
import { isFixed } from './fixed-connections.ts'
import { silentGraceMs } from './limits.ts'
import type { Link } from './links.ts'
import { isNearAddress } from './near-address.ts'

export interface SilentPathParts {
  readonly clock: Clock
  /** Opens another session with the peer. */
  dial(): Promise<Link>
}

/** Within one machine no path dies, and holes and anonymous routes look after themselves. */
function crossesNetwork({ session }: Link): boolean {
  const isPlain = isFixed(session) || ['quic', tunnelTransportName].includes(session.transport)
  return isPlain && !isNearAddress(session.remoteAddress)
}

/** `sinceMs` is the monotonic time of the first ping without an answer. */
export async function replaceIfDead(
  link: Link,
  sinceMs: number,
  { clock, dial }: SilentPathParts,
): Promise<void> {
  const { session } = link
  const { bytesReceived } = session.stats
  // Each silence gets one attempt. The health check of the pool makes later ones.
  if (link.silentAtBytes === bytesReceived || link.isUnhealthy || !crossesNetwork(link)) return
  link.silentAtBytes = bytesReceived
  const spare = await dial().catch(() => undefined)
  if (spare === undefined) return
  const decide = (): void => {
    if (!session.isOpen || !spare.session.isOpen) return
    if (session.stats.bytesReceived === bytesReceived)
      session.expel('SESSION_LOST', 'its path is silent, and the peer answers on another')
    else if (spare.session.isInitiator && spare.isQuiet && !link.isRetiring && !link.isUnhealthy)
      void spare.session.close('SESSION_GOING_AWAY', 'the first session works again')
  }
  // After an outage, TCP's backoff can keep a sound connection silent for as long again. The second
  // timer lets a busy process read its sockets first.
  clock.setTimer(clock.monotonicMs() - sinceMs + silentGraceMs, () => clock.setTimer(0, decide))
}
