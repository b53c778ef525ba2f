// Thousands of members may pass by. They must not displace the peers that the operator has chosen,
// and a member with a bounded view must not come to know them all.

import type { CoreConfiguration } from '@myelin/config'
import type { Fabric } from '@myelin/fabric'
import type { AgentId, TrustStore } from '@myelin/identity'

export interface PeerRoomParts {
  readonly fabric: Pick<Fabric, 'isConnected' | 'isKept'>
  readonly trust: TrustStore
  readonly configuration: CoreConfiguration
}

/** Members without a session of which a bounded view keeps the addresses, records and trust. */
const passingMax = 1024

export function isChosen({ fabric, trust }: PeerRoomParts, id: AgentId): boolean {
  return (trust.get(id)?.source ?? 'mesh') !== 'mesh' || fabric.isKept(id)
}

export function peerRoomOf(parts: PeerRoomParts): Parameters<Fabric['targets']['spare']>[0] {
  const { mesh, relay } = parts.configuration
  // A relay has the records of those whose mail it keeps.
  const isBounded = mesh.isOn && mesh.view === 'bounded' && !relay.isOn
  return {
    isNeeded: (id) => isChosen(parts, id) || parts.fabric.isConnected(id),
    passingMax: isBounded ? passingMax : undefined,
  }
}
