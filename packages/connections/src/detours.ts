// Tells sessions that lead through other agents from the direct ones that replace them.

import type { Session } from '@myelin/session'
import type { Meeting } from './address-book.ts'

/** The name of the transport through other members of a mesh, as `PeerInfo.transport` shows it. */
export const tunnelTransportName = 'tunnel'
/** The name of the transport through punched holes, as `PeerInfo.transport` shows it. */
export const holeTransportName = 'punched'

/** Whether `next` takes over from `old` because it leads through no other agent. An onion route is a detour on purpose. */
export function isShortCut(next: Session, old: Session): boolean {
  if (!isIndirect(old)) return false
  if (next.transport === holeTransportName) return true
  return !isIndirect(next) && !next.isPadded && !old.isPadded
}

/** Whether a session leads through a tunnel, or through a relay of libp2p. */
export function isIndirect({ transport, remoteAddress }: Meeting): boolean {
  return transport === tunnelTransportName || remoteAddress.includes('/p2p-circuit')
}
