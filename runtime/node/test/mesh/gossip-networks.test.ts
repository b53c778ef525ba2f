// Gossip among agents at IP addresses of a virtual network.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { sleep } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { VirtualHosts } from '@myelin/fixtures/networks/virtual-hosts'
import { MeshKey } from '@myelin/identity'
import type { NodeAgent } from '@myelin/node'
import { Gossip } from '@myelin/overlay'
import { peerNetworkOf } from '../../../../features/mesh/src/peer-network.ts'

const meshKey = MeshKey.generate(systemRandom).toText()
const nat = { punchHoles: false }
const crowd = Array.from({ length: 9 }, (_, index) => `203.0.113.${index + 1}`)

/** The hub is connected to all others. `slots` returns the hosts to which it forwards at once. */
async function meshAt(t: TestContext, hosts: readonly string[]) {
  const network = new VirtualHosts(t, { tripMs: 10, kbit: 100_000 })
  const starts = t.mock.method(Gossip.prototype, 'listen')
  const received: string[] = []
  const agents = new Map<string, NodeAgent>()
  const start = async (host: string): Promise<NodeAgent> => {
    const options = { listen: [`/ip4/${host}/tcp/4001`], transports: [network.transportOf(host)] }
    const mesh = { isOn: true, key: meshKey }
    const agent = await network.run(network.start(host, { ...options, mesh, nat }))
    agent.mesh?.subscribe('news', () => void received.push(host))
    return agent
  }
  const hub = await start('192.0.2.1')
  const { this: gossip, arguments: topic } = starts.mock.calls.at(-1) ?? assert.fail()
  const join = async (some: readonly string[]): Promise<void> => {
    for (const host of some) {
      const agent = await start(host)
      agents.set(host, agent)
      await network.run(agent.connect(`/ip4/192.0.2.1/tcp/4001/p2p/${hub.id}`))
      agent.mesh?.join(hub.addresses)
    }
    await network.run(sleep(network.clock, 8000))
  }
  await join(hosts)
  const slots = (): string[] => {
    const peers = (gossip as Gossip).meshOf(topic[0])
    return [...agents].flatMap(([host, { id }]) => (peers.includes(id) ? host : []))
  }
  const publish = async (): Promise<number> => {
    await network.run(Promise.resolve(hub.mesh?.publish('news', Uint8Array.of(1))))
    await network.run(sleep(network.clock, 3000))
    return received.splice(0).filter((host) => agents.has(host)).length
  }
  return { join, slots, publish }
}

test('a mesh in one network keeps its slots, which peers of other networks then take', {
  tags: ['slow'],
}, async (t) => {
  const { join, slots, publish } = await meshAt(t, crowd)
  const before = slots().length
  assert.ok(before > 3, `${before} slots`)
  assert.equal(await publish(), crowd.length)
  const others = Array.from({ length: 9 }, (_, index) => `198.51.${index}.1`)
  await join(others)
  assert.ok(slots().filter((host) => crowd.includes(host)).length <= 3, slots().join())
  assert.equal(await publish(), crowd.length + others.length)
})

test('peers on this machine, or behind others have no network, and posing as a web server hides none', () => {
  const of = (remoteAddress: string): string | undefined => peerNetworkOf([{ remoteAddress }])
  assert.equal(of('/ip4/203.0.113.9/tcp/0/ws'), '203.0.113.0/24')
  assert.equal(of('/unknown-via/ip4/10.0.0.5/tcp/1/ws'), '10.0.0.0/24')
  for (const address of [
    '/ip4/127.0.0.1/tcp/1',
    '/unknown-via/ip4/127.0.0.1/tcp/1/ws',
    '/tunnel/x',
  ])
    assert.equal(of(address), undefined, address)
})
