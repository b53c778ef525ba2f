// Nodes that reach each other over the memory transport of libp2p, without sockets.

import { randomUUID } from 'node:crypto'
import { memory } from '@libp2p/memory'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import { openP2PNode, type P2PConfig, type P2PNode, type P2PNodeParts } from '@myelin/libp2p'

export function openMemoryNode(
  config: Partial<P2PConfig> = {},
  parts: Partial<P2PNodeParts> = {},
): Promise<P2PNode> {
  return openP2PNode(
    { keys: AgentKeys.generate(random), clock, random, transports: [memory()], ...parts },
    { listenAddresses: [`/memory/${randomUUID()}`], ...config },
  )
}
