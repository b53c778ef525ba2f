import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { AgentKeys, MemoryKey } from '@myelin/identity'
import { openP2PNode } from '@myelin/libp2p'
import { verifies } from '@myelin/testkit'
import { preloadLibp2p } from '../src/optional-packages.ts'
import { addressOf, openNode } from './nodes.ts'
import { stockNode } from './stock-node.ts'

await preloadLibp2p()
const { quantumIdentityProtocol, quantumRecordKey } = await import('../src/quantum-identity.ts')

const listenAddresses = ['/ip4/127.0.0.1/tcp/0']

test('an agent proves the ML-DSA-87 key that its record binds to its peer id', async () => {
  verifies('R262', 'R267', 'R283', 'R115', 'R162')
  const quantumKey = MemoryKey.generate('ml-dsa-87')
  const keys = AgentKeys.generate(random)
  await using alice = await openP2PNode({ keys, clock, random, quantumKey }, { listenAddresses })
  await using bob = await openNode()
  await bob.dial(addressOf(alice))
  assert.deepEqual(await bob.quantumKeyOf(alice.agent), quantumRecordKey(quantumKey).publicKey)
  await assert.rejects(alice.quantumKeyOf(bob.agent), { code: 'LIBP2P_PROTOCOL' })
})

test('a proof that was given on another connection is of no use', async () => {
  const quantumKey = MemoryKey.generate('ml-dsa-87')
  const keys = AgentKeys.generate(random)
  const parts = { keys, clock, random }
  await using alice = await openP2PNode({ ...parts, quantumKey }, { listenAddresses })
  // Has the agent's Ed25519 key, as if it had been computed, and passes on what the agent answers.
  await using thief = await openP2PNode(parts, { listenAddresses })
  await using middle = await openNode()
  await middle.dial(addressOf(alice))
  const toAlice = middle.connection(alice.agent)
  await thief.swarm.handle(quantumIdentityProtocol, async (stream) => {
    const answer = await toAlice?.newStream(quantumIdentityProtocol)
    for await (const part of answer ?? []) stream.send(part.subarray())
    await stream.close()
  })
  await using bob = await openNode()
  await bob.dial(addressOf(thief))
  await assert.rejects(bob.quantumKeyOf(alice.agent), /signature is wrong/)
})

test('where the handshake was the plain one, nothing is proved', async () => {
  await using stock = await stockNode()
  await using node = await openNode()
  await node.dial(String(stock.getMultiaddrs()[0]))
  const refused = { code: 'LIBP2P_PROTOCOL' }
  await assert.rejects(node.quantumKeyOf(stock.peerId.toString()), refused)
})
