// Keeps the tunnel that replaces a failed path out of that path, whose session still looks open.

import { type Fabric, holeTransportName, isIndirect, type TunnelParts } from '@myelin/fabric'

type Route = TunnelParts['route']

/** Holes often fail together, so the others are taken only if nothing else leads to the peer. */
export function avoidingHoles(
  fabric: () => Pick<Fabric, 'peers' | 'isConnected'>,
  route: Route,
): Route {
  return (to, from, refusers) => {
    if (from !== undefined || !fabric().isConnected(to)) return route(to, from, refusers)
    const unsure = fabric()
      .peers()
      .flatMap((peer) =>
        peer.transport === holeTransportName || isIndirect(peer) ? peer.agent : [],
      )
    const without = (avoided: typeof unsure) =>
      route(to, from, new Set([...(refusers ?? []), ...avoided]))
    return without([...unsure, to]) ?? without([to])
  }
}
