// Recognises connections that cannot follow a machine to another network, unlike those of QUIC.

import type { ByteStream } from '@myelin/transport'
import { holeTransportName, isIndirect } from './detours.ts'
import { isNearAddress } from './near-address.ts'

type Ends = Pick<ByteStream, 'transport' | 'remoteAddress'>

const fixedTransports: ReadonlySet<string> = new Set(['tcp', 'tls', 'websocket'])

export function isFixed({ transport }: Ends): boolean {
  return fixedTransports.has(transport)
}

/** Whether its session should be ready to move. Within one machine, that would be work in vain. */
export function needsRoaming(ends: Ends): boolean {
  // A session leaves a hole that has failed, and arrives again through a tunnel or relay.
  if (ends.transport === holeTransportName || isIndirect(ends)) return true
  return isFixed(ends) && !isNearAddress(ends.remoteAddress)
}
