// What the mesh needs of its agent.

import type { AgentAccess, AgentCertificates } from '@myelin/admission'
import type { Metrics } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'
import type { SecurityLog } from '@myelin/guard'
import type { PeerMemory } from '@myelin/home'
import type { PeerRecord } from '@myelin/identity'

export interface MeshHost {
  readonly fabric: Fabric
  readonly security: {
    readonly access: AgentAccess
    readonly certificates: AgentCertificates
    readonly log: SecurityLog
    record(): PeerRecord
  }
  readonly metrics: Metrics
  readonly peerMemory: PeerMemory
}
