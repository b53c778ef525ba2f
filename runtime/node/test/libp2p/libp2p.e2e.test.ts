// Agents over libp2p: reached by their id through a relay, and moved to a better path while messages flow.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteReader, ByteWriter } from '@myelin/base'
import { systemRandom as random } from '@myelin/base/system'
import { MeshKey } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'

const loopback = ['/ip4/127.0.0.1/tcp/0']
const relaySettings = { isOn: true, listen: loopback, serveRelay: true }

test('an agent is reached through a relay, and its session goes over to a direct connection without a loss', async () => {
  verifies('R298')
  await using relay = await createAgent({ name: 'relay', libp2p: relaySettings })
  const bootstrap = [nodeAddress(relay)]
  const libp2p = { isOn: true, listen: loopback, bootstrap }
  await using bob = await createAgent({ name: 'bob', libp2p })
  await using alice = await createAgent({ name: 'alice', libp2p: { isOn: true, listen: [] } })
  await trustEachOther(alice, bob)
  const relayed = `/libp2p${nodeAddress(relay)}/p2p-circuit/p2p/${bob.id}`
  await eventually(() => bob.addresses.some((address) => address.includes('/p2p-circuit/')), {
    what: 'a place at the relay',
  })

  const heard: number[] = []
  bob.handle('data', ({ payload }) => void heard.push(new ByteReader(payload).u32()))
  const first = await alice.connect(relayed)
  assert.match(first.remoteAddress, /\/p2p-circuit/)

  let sent = 0
  const isDirect = () => {
    const paths = alice.peers().filter(({ agent }) => agent === bob.id)
    return paths.every(({ remoteAddress }) => !remoteAddress.includes('/p2p-circuit'))
  }
  const say = async () => {
    await alice.send(bob.id, 'data', new ByteWriter().u32(sent).finish())
    sent += 1
  }
  for (let i = 0; i < 100; i += 1) await say()
  await alice.network.libp2p?.dial(nodeAddress(bob))
  await eventually(
    async () => {
      await say()
      return isDirect()
    },
    { what: 'the direct path' },
  )
  for (let i = 0; i < 100; i += 1) await say()
  await eventually(() => heard.length === sent, { what: 'all messages' })
  assert.deepEqual(heard, [...Array(sent).keys()])
})

test('a session over libp2p goes over to one of our own transports where the peer has an address for it', async () => {
  await using bob = await createAgent({
    name: 'bob',
    listen: loopback,
    libp2p: { isOn: true, listen: loopback },
  })
  await using alice = await createAgent({ name: 'alice', libp2p: { isOn: true, listen: [] } })
  await trustEachOther(alice, bob)
  const first = await alice.connect(`/libp2p${nodeAddress(bob)}`)
  assert.equal(first.transport, 'libp2p')
  await eventually(() => alice.peers()[0]?.transport === 'tcp', {
    what: 'a session over TCP alone',
  })
  await alice.sessions.ping(bob.id)
})

test('members of a mesh find each other in the DHT, and talk over libp2p', async () => {
  await using middle = await createAgent({
    name: 'middle',
    libp2p: { isOn: true, listen: loopback },
  })
  const key = MeshKey.generate(random).toText()
  const member = (name: string) =>
    createAgent({
      name,
      mesh: { key },
      discovery: { use: ['dht'] },
      libp2p: { isOn: true, listen: loopback, bootstrap: [nodeAddress(middle)] },
    })
  await using alice = await member('alice')
  await using bob = await member('bob')
  await eventually(() => alice.peers().length > 0, { what: 'a session' })
  assert.deepEqual(
    alice.peers().map(({ agent, transport }) => [agent, transport]),
    [[bob.id, 'libp2p']],
  )
  assert.deepEqual(middle.peers(), [])
})

function nodeAddress({ network: { libp2p } }: NodeAgent): string {
  const [address] = libp2p?.addresses ?? []
  assert.ok(address !== undefined)
  return address
}

async function trustEachOther(one: NodeAgent, other: NodeAgent): Promise<void> {
  const entry = { roles: ['member'], source: 'manual', addedMs: 0 } as const
  await one.trust.add({ agent: other.id, ...entry })
  await other.trust.add({ agent: one.id, ...entry })
}
