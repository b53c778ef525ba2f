// A relay and what it allows: clients, circuits, their time and bytes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import { openP2PNode, type P2PNode, type RelayLimits } from '@myelin/libp2p'
import { eventually, verifies } from '@myelin/testkit'
import { preloadLibp2p } from '../src/optional-packages.ts'
import { relayDefaults } from '../src/p2p-config.ts'
import { sessionAddress } from '../src/session-transport.ts'
import { addressOf, openNode } from './nodes.ts'

await preloadLibp2p()
const { closingLate } = await import('../src/patient-dcutr.ts')

verifies('R278', 'R279')

const openRelay = (limits: Partial<RelayLimits> = {}) =>
  openNode({ relay: false, relayServer: { ...relayDefaults, ...limits } })

/** A node that listens nowhere, and can be reached through the relay alone. */
async function openHidden(relay: P2PNode): Promise<P2PNode> {
  const node = await openNode({ listenAddresses: [], bootstrap: [addressOf(relay)] })
  await eventually(() => node.addresses.length > 0, { what: 'an address at the relay' })
  return node
}

test('a circuit ends when its bytes are used up', async () => {
  verifies('R298')
  await using relay = await openRelay({ maxCircuitBytes: 100_000 })
  await using hidden = await openHidden(relay)
  await using caller = await openNode({ listenAddresses: [] })
  let received = 0
  await hidden.swarm.handle(
    '/sink',
    (stream) => {
      stream.addEventListener('message', ({ data }) => {
        received += data.byteLength
      })
    },
    { runOnLimitedConnection: true },
  )
  await caller.dial(addressOf(hidden))
  const open = { runOnLimitedConnection: true }
  const stream = await caller.connection(hidden.agent)?.newStream('/sink', open)
  stream?.send(new Uint8Array(50_000))
  await eventually(() => received === 50_000, { what: 'the first half' })
  stream?.send(new Uint8Array(100_000))
  await eventually(() => caller.peer(hidden.agent) === undefined, { what: 'the end' })
  assert.ok(received < 100_000)
})

test('a circuit ends when its time is up', async () => {
  verifies('R298')
  await using relay = await openRelay({ maxCircuitMs: 500 })
  await using hidden = await openHidden(relay)
  await using caller = await openNode({ listenAddresses: [] })
  await caller.dial(addressOf(hidden))
  assert.equal(caller.peer(hidden.agent)?.isRelayed, true)
  await eventually(() => caller.peer(hidden.agent) === undefined, { what: 'the end' })
  assert.notEqual(caller.peer(relay.agent), undefined, 'the relay itself stays')
})

test('a relay takes so many clients, and each opens so many circuits', async () => {
  await using relay = await openRelay({ maxClients: 2, maxCircuitsPerClient: 1 })
  await using first = await openHidden(relay)
  await using second = await openHidden(relay)
  await using late = await openNode({ listenAddresses: [], bootstrap: [addressOf(relay)] })
  await eventually(() => late.peer(relay.agent) !== undefined, { what: 'the relay' })
  await late.dial(addressOf(first))
  await assert.rejects(late.dial(addressOf(second)), { code: 'LIBP2P_UNREACHABLE' })
  await late.disconnect(first.agent)
  await eventually(async () => late.dial(addressOf(second)).then(Boolean, () => false), {
    what: 'room',
    everyMs: 20,
  })
  assert.deepEqual(late.addresses, [])
})

test('a relay may choose whom it serves', async () => {
  const friend = AgentKeys.generate(random)
  const serves = (peer: string) => peer === friend.agent
  const parts = { keys: AgentKeys.generate(random), clock, random, serves }
  const listenAddresses = ['/ip4/127.0.0.1/tcp/0']
  await using relay = await openP2PNode(parts, { listenAddresses, relayServer: relayDefaults })
  const hidden = { listenAddresses: [], bootstrap: [addressOf(relay)] }
  await using stranger = await openNode(hidden)
  await eventually(() => stranger.peer(relay.agent) !== undefined, { what: 'the relay' })
  await using known = await openP2PNode({ keys: friend, clock, random }, hidden)
  await eventually(() => known.addresses.length > 0, { what: 'an address at the relay' })
  assert.deepEqual(stranger.addresses, [])
})

test('a relayed connection that has had its day stays until the sessions over it have ended', async () => {
  await using relay = await openRelay()
  await using hidden = await openHidden(relay)
  await using caller = await openNode({ listenAddresses: [] })
  await using _door = await hidden.sessions.listen(sessionAddress(hidden), () => {})
  const stream = await caller.sessions.dial(`/libp2p${addressOf(hidden)}`)
  const connection = caller.connection(hidden.agent)
  assert.ok(connection)
  await closingLate(connection).close()
  await caller.swarm.services.ping.ping(relay.swarm.peerId)
  assert.equal(connection.status, 'open')
  stream.destroy()
  await eventually(() => connection.status !== 'open', { what: 'the end' })
})
