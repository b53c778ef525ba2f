import { after, test } from 'node:test'
import type { P2PNode } from '@myelin/libp2p'
import { streamTransportCompliance } from '@myelin/testkit'
import { sessionAddress } from '../src/session-transport.ts'
import { openMemoryNode } from './memory-nodes.ts'

let opening: Promise<P2PNode[]> | undefined
after(async () => {
  for (const node of (await opening) ?? []) await node[Symbol.asyncDispose]()
})

streamTransportCompliance(
  async () => {
    opening ??= Promise.all([openMemoryNode(), openMemoryNode()])
    const [client, server] = (await opening) as [P2PNode, P2PNode]
    return {
      // No node calls itself.
      transport: { ...server.sessions, dial: client.sessions.dial },
      address: () => sessionAddress(server),
      knowsOwnAddress: false,
      dispose: async () => {},
    }
  },
  { test: (title, body) => test(title, { tags: ['slow'] }, body), name: 'libp2p in memory' },
)
