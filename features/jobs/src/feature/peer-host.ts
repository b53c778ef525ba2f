// What the calls to another agent's queues need of this agent. A page has no more than this.

import type { Clock } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'
import type { Gate } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'

type Asked = 'id' | 'isConnected' | 'mayTrace' | 'sessionsWith' | 'transferredBytes'

export interface PeerHost {
  readonly clock: Clock
  readonly fabric: Pick<Fabric, Asked | 'connect' | 'stream'>
  readonly judge?: { gateOf(agent: AgentId): Pick<Gate, 'hears'> | undefined }
}
