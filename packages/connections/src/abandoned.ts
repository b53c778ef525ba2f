// Recognises a session that its peer has left behind in another network, or at a NAT or proxy that
// has dropped it. The peer cannot say so in that session, which would otherwise take all messages
// until its heartbeat fails.

import { type Clock, proxyOfUnknownCaller } from '@myelin/base'
import type { Session } from '@myelin/session'
import { isFixed, needsRoaming } from './fixed-connections.ts'
import { ipEndpointOf } from './ip-endpoints.ts'
import { abandonedMs, abandonedRoundTrips, silentGraceMs } from './limits.ts'
import type { Link } from './links.ts'

/**
 * Ends older sessions with the peer of `next` that are silent. Only the process that had an earlier
 * session can resume, so a resumption from another host means that it has moved, or has two networks.
 * From the same host it may only want a second session, so the older one gets the time of an outage.
 */
export function endAbandoned(next: Link, links: readonly Link[], clock: Clock): void {
  if (next.session.isInitiator) return
  // The peer may call because it finds a session silent that only this side can move.
  for (const { session } of links)
    if (session.isInitiator && session.isOpen && needsRoaming(session))
      session.ping().catch(() => {})
  if (!next.session.isResumed) return
  const host = hostOf(next.session)
  for (const { session, health } of links) {
    const older = session === next.session ? undefined : hostOf(session)
    if (host === undefined || older === undefined || session.isInitiator || !session.isOpen)
      continue
    const { bytesReceived } = session.stats
    const rttMs = Math.max(next.handshakeMs, health?.roundTripMs ?? 0)
    session.ping().catch(() => {})
    const reason =
      older === host
        ? 'its path is silent, and the peer answers on another'
        : 'the peer has moved to another network'
    const authorizer = () => {
      if (session.isOpen && next.session.isOpen && session.stats.bytesReceived === bytesReceived)
        session.expel('SESSION_GOING_AWAY', reason)
    }
    if (older === host) {
      // A pong in the new session shows that the peer's process is not blocked.
      const ask = () => void (next.session.isOpen && next.session.ping().then(authorizer, () => {}))
      clock.setTimer(silentGraceMs + Math.max(session.outageMs, abandonedRoundTrips * rttMs), ask)
      continue
    }
    // The second timer lets a busy process read its sockets first.
    clock.setTimer(Math.max(abandonedMs, abandonedRoundTrips * rttMs), () =>
      clock.setTimer(0, authorizer),
    )
  }
}

function hostOf(session: Session): string | undefined {
  const address = proxyOfUnknownCaller(session.remoteAddress) ?? session.remoteAddress
  return isFixed(session) ? ipEndpointOf(address)?.host : undefined
}
