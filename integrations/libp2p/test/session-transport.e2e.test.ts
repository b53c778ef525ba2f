import { after, test } from 'node:test'
import { streamTransportCompliance } from '@myelin/testkit'
import { libp2pTransport, sessionAddress } from '../src/session-transport.ts'
import { openNode } from './nodes.ts'

const [client, server] = await Promise.all([openNode(), openNode()])
after(async () => {
  await client[Symbol.asyncDispose]()
  await server[Symbol.asyncDispose]()
})

streamTransportCompliance(
  async () => ({
    // No node calls itself.
    transport: { ...libp2pTransport(server), dial: libp2pTransport(client).dial },
    address: () => sessionAddress(server),
    knowsOwnAddress: false,
    dispose: async () => {},
  }),
  { test, name: 'libp2p' },
)
