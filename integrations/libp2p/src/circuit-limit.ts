// Limits how many circuits each client of a relay may have open. libp2p itself limits only their
// time and bytes.

import type { PeerId, Stream } from '@libp2p/interface'
import { libp2pModules } from './optional-packages.ts'

const { RELAY_V2_HOP_CODEC } = libp2pModules().relay

/**
 * Decides about each circuit that a peer asks for; true refuses it. A circuit is the stream on
 * which the peer asked for it. Refused reservations leave such streams open for a while, and those
 * do not count.
 */
export function circuitLimit(
  circuitsMax: number,
  streamsOf: (peer: PeerId) => readonly Stream[],
): (source: PeerId) => boolean {
  const circuits = new WeakSet<Stream>()
  return (source) => {
    const asked = streamsOf(source).filter(
      ({ protocol, status }) => protocol === RELAY_V2_HOP_CODEC && status === 'open',
    )
    if (asked.filter((stream) => circuits.has(stream)).length >= circuitsMax) return true
    const newest = asked.findLast((stream) => !circuits.has(stream))
    if (newest !== undefined) circuits.add(newest)
    return false
  }
}
