// The five tests that are asked of a node, and its key: establishment, several peers, disconnection, events, settings.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { X25519KeyPair } from '@myelin/crypto'
import { AgentKeys, MemoryKey, ProvidedAgentKeys } from '@myelin/identity'
import { openP2PNode, type P2PEvent } from '@myelin/libp2p'
import { eventually, verifies } from '@myelin/testkit'
import { addressOf, openNode } from './nodes.ts'

verifies('R260', 'R263', 'R280')

test('agents connect under their own ids, with the hybrid handshake', {
  tags: ['slow'],
}, async () => {
  await using alice = await openNode()
  await using bob = await openNode()
  const peer = await alice.dial(addressOf(bob))
  const { encryption, direction, isRelayed } = peer
  assert.equal(peer.peer, bob.agent)
  assert.deepEqual([encryption, direction, isRelayed], ['/noise-mlkem768-hfs/0.1.0', 'out', false])
  await eventually(() => bob.peer(alice.agent)?.direction === 'in', { what: 'the other side' })
})

test('a key that only signs serves as well as one in memory', async () => {
  const signing = MemoryKey.generate('ed25519')
  const keys = new ProvidedAgentKeys(signing, X25519KeyPair.generate(random))
  const listenAddresses = ['/ip4/127.0.0.1/tcp/0']
  await using alice = await openP2PNode({ keys, clock, random }, { listenAddresses })
  await using bob = await openNode()
  await bob.dial(addressOf(alice))
  assert.equal(bob.peer(keys.agent)?.encryption, '/noise-mlkem768-hfs/0.1.0')
})

test('a node keeps account of several peers, and of those that leave', async () => {
  await using hub = await openNode()
  await using first = await openNode()
  await using second = await openNode()
  const events: P2PEvent[] = []
  using _watch = hub.watch((event) => events.push(event))
  for (const node of [first, second]) await node.dial(addressOf(hub))
  await eventually(() => hub.peers.length === 2, { what: 'both' })
  assert.deepEqual(new Set(hub.peers.map(({ peer }) => peer)), new Set([first.agent, second.agent]))
  await hub.disconnect(first.agent)
  await eventually(() => first.peer(hub.agent) === undefined, { what: 'the end' })
  assert.equal(hub.peer(first.agent), undefined)
  assert.equal(hub.peer(second.agent)?.peer, second.agent)
  const told = events.flatMap((event) => {
    if (event.kind === 'connected') return [`+${event.peer.peer}`]
    return event.kind === 'disconnected' ? [`-${event.peer}`] : []
  })
  assert.deepEqual(told, [`+${first.agent}`, `+${second.agent}`, `-${first.agent}`])
})

test('whoever is somebody else than the address says is refused', async () => {
  await using alice = await openNode()
  await using bob = await openNode()
  await using mallory = await openNode()
  const address = addressOf(mallory).replace(mallory.agent, bob.agent)
  await assert.rejects(alice.dial(address), { code: 'LIBP2P_UNREACHABLE' })
  assert.deepEqual(alice.peers, [])
})

test('whoever names the key of another and cannot sign with it is refused', async () => {
  const victim = AgentKeys.generate(random)
  const own = AgentKeys.generate(random)
  const { agent, publicKey, staticKey } = victim
  const forged = { agent, publicKey, staticKey, sign: (message: Uint8Array) => own.sign(message) }
  const parts = { keys: forged as unknown as AgentKeys, clock, random }
  const listenAddresses = ['/ip4/127.0.0.1/tcp/0']
  await using mallory = await openP2PNode(parts, { listenAddresses })
  await using alice = await openNode({ plainNoise: false })
  await assert.rejects(alice.dial(addressOf(mallory)), /signature/)
  // Whoever dials has said its last word before it is judged.
  await mallory.dial(addressOf(alice)).catch(() => {})
  await eventually(() => mallory.peer(alice.agent) === undefined, { what: 'the end' })
  assert.deepEqual(alice.peers, [])
})

test('bad settings are refused, all at once', async () => {
  const config = { listenAddresses: ['here'], bootstrap: ['/ip4/192.0.2.1/tcp/1'], maxPeers: 0 }
  await assert.rejects(openNode(config), (error: Error) => {
    assert.match(error.message, /"here".*\/p2p\/<peer id>.*maxPeers/)
    return (error as Error & { code: string }).code === 'LIBP2P_OPTION'
  })
  const quic = { listenAddresses: ['/ip4/127.0.0.1/udp/0/quic-v1'], plainNoise: false }
  await assert.rejects(openNode(quic), /QUIC/)
  await using node = await openNode()
  await assert.rejects(node.dial('/ip4/nowhere'), { code: 'LIBP2P_OPTION' })
})
