// Nodes on the loopback interface, each with a key of its own, and gone with the test.

import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import { openP2PNode, type P2PConfig, type P2PNode } from '@myelin/libp2p'

export function openNode(config: Partial<P2PConfig> = {}): Promise<P2PNode> {
  const keys = AgentKeys.generate(random)
  const listenAddresses = ['/ip4/127.0.0.1/tcp/0']
  return openP2PNode({ keys, clock, random }, { listenAddresses, ...config })
}

export function addressOf({ addresses }: Pick<P2PNode, 'addresses'>): string {
  const [first] = addresses
  if (first === undefined) throw new Error('the node has no address')
  return first
}
