// Twenty stock nodes in a thread of their own, since the test runner looks at each promise of its thread. All know the first;
// none looks for more by itself, or each would call all others. A message stops as many of them as it says.

import { parentPort } from 'node:worker_threads'
import type { SingleKadDHT } from '@libp2p/kad-dht'
import { eventually } from '@myelin/testkit'
import { stockNode } from './stock-node.ts'

type StockNode = Awaited<ReturnType<typeof stockNode>>

const nodes = await Promise.all(
  Array.from({ length: 20 }, () => stockNode({ selfQueryMs: 3_600_000 })),
)
const [first, ...others] = nodes as [StockNode, ...StockNode[]]
const [address] = first.getMultiaddrs()
if (address !== undefined) for (const node of others) await node.dial(address)
const { routingTable } = first.services.dht as SingleKadDHT
await eventually(() => routingTable.size === others.length, { what: 'a full table' })
parentPort?.on('message', async (count: number) => {
  await Promise.all(others.splice(0, count).map((node) => node.stop()))
  parentPort?.postMessage('stopped')
})
parentPort?.postMessage(String(address))
