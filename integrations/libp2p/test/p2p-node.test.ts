// A node and its peers in memory: connections, events, admission, bootstrap and the quantum key.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemRandom as random } from '@myelin/base/system'
import { X25519KeyPair } from '@myelin/crypto'
import { AgentKeys, MemoryKey, ProvidedAgentKeys } from '@myelin/identity'
import type { P2PEvent } from '@myelin/libp2p'
import { eventually, VirtualClock, verifies } from '@myelin/testkit'
import { bootstrapRetryMs } from '../src/limits.ts'
import { checkP2PConfig, p2pDefaults } from '../src/p2p-config.ts'
import { openMemoryNode } from './memory-nodes.ts'
import { addressOf } from './nodes.ts'

verifies('R260', 'R263')

// Loading libp2p takes a second.
const slow = { tags: ['slow'] }

test('both sides report a connection with the hybrid handshake, and its end', slow, async () => {
  await using alice = await openMemoryNode()
  await using bob = await openMemoryNode()
  const events: P2PEvent[] = []
  using _watch = bob.watch((event) => event.kind !== 'addresses' && events.push(event))
  const { peer, direction, encryption } = await alice.dial(addressOf(bob))
  assert.deepEqual([peer, direction, encryption], [bob.agent, 'out', '/noise-mlkem768-hfs/0.1.0'])
  await eventually(() => bob.peer(alice.agent)?.direction === 'in')
  await alice.disconnect(bob.agent)
  await eventually(() => events.length === 2)
  assert.equal(events[0]?.kind, 'connected')
  assert.deepEqual(events[1], { kind: 'disconnected', peer: alice.agent })
  assert.deepEqual([alice.peers, bob.peers], [[], []])
})

test(
  'a node whose key only signs is accepted, and one that cannot sign for its id is not',
  slow,
  async () => {
    const keys = new ProvidedAgentKeys(
      MemoryKey.generate('ed25519'),
      X25519KeyPair.generate(random),
    )
    const [{ agent, publicKey, staticKey }, own] = [
      AgentKeys.generate(random),
      AgentKeys.generate(random),
    ]
    const forged = { agent, publicKey, staticKey, sign: (message: Uint8Array) => own.sign(message) }
    await using provided = await openMemoryNode({}, { keys })
    await using forger = await openMemoryNode({}, { keys: forged as unknown as AgentKeys })
    await using node = await openMemoryNode({ plainNoise: false })
    await node.dial(addressOf(provided))
    await assert.rejects(node.dial(addressOf(forger)), /signature/)
    assert.deepEqual(
      node.peers.map(({ peer }) => peer),
      [keys.agent],
    )
  },
)

test('a dial fails with a code if the target is malformed or refuses', slow, async () => {
  await using node = await openMemoryNode({ connectionTimeoutMs: 2_000 })
  await using closed = await openMemoryNode({}, { admits: () => false })
  await assert.rejects(node.dial('/ip4/nowhere'), { code: 'LIBP2P_OPTION' })
  await assert.rejects(node.dial(addressOf(closed)), { code: 'LIBP2P_UNREACHABLE' })
  assert.deepEqual([node.peers, closed.peers], [[], []])
})

test('a node dials its bootstrap peer again until that one runs', slow, async () => {
  const [clock, keys] = [new VirtualClock(), AgentKeys.generate(random)]
  const listen = `/memory/${keys.agent}`
  const failed = Promise.withResolvers<string>()
  const logger = { ...silentLogger, log: (_level: string, event: string) => failed.resolve(event) }
  await using node = await openMemoryNode(
    { bootstrap: [`${listen}/p2p/${keys.agent}`] },
    { clock, logger },
  )
  assert.equal(await failed.promise, 'libp2p-dial-failed')
  await using _late = await openMemoryNode({ listenAddresses: [listen] }, { keys })
  assert.deepEqual(node.peers, [])
  await clock.advance(bootstrapRetryMs)
  await eventually(() => node.peer(keys.agent) !== undefined, { what: 'the second dial' })
})

test('two nodes that know only a third find each other by id', slow, async () => {
  verifies('R274')
  await using hub = await openMemoryNode({ relay: false })
  const config = { relay: false, bootstrap: [addressOf(hub)] }
  await using alice = await openMemoryNode(config)
  await using bob = await openMemoryNode(config)
  const found = await eventually(() => alice.dial(bob.agent).catch(() => undefined))
  assert.equal(found.peer, bob.agent)
})

test('a peer proves its ML-DSA-87 key, and one without such a key proves none', slow, async () => {
  verifies('R262')
  const quantumKey = MemoryKey.generate('ml-dsa-87')
  await using alice = await openMemoryNode({}, { quantumKey })
  await using bob = await openMemoryNode()
  await assert.rejects(bob.quantumKeyOf(alice.agent), /is not connected/)
  await bob.dial(addressOf(alice))
  const { quantumRecordKey } = await import('../src/quantum-identity.ts')
  assert.deepEqual(await bob.quantumKeyOf(alice.agent), quantumRecordKey(quantumKey).publicKey)
  await assert.rejects(alice.quantumKeyOf(bob.agent), { code: 'LIBP2P_PROTOCOL' })
})

test('the settings have defaults, and one error lists all mistakes', () => {
  assert.deepEqual(checkP2PConfig({ maxPeers: 7 }), { ...p2pDefaults, maxPeers: 7 })
  const wrong = {
    listenAddresses: ['here', '/ip4/127.0.0.1/udp/0/quic-v1'],
    bootstrap: ['/memory/a'],
    maxPeers: 0,
    dhtProtocol: 'kad',
    plainNoise: false,
  }
  const message = /"here".*\/p2p\/<peer id>.*maxPeers.*dhtProtocol.*plainNoise/
  assert.throws(() => checkP2PConfig(wrong), { code: 'LIBP2P_OPTION', message })
})
