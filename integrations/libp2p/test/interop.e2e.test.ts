// With js-libp2p as others run it: its own handshake, identify, ping, DHT, gossipsub and relay.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { AgentKeys, createPeerRecord } from '@myelin/identity'
import { openP2PNode } from '@myelin/libp2p'
import { eventually, verifies } from '@myelin/testkit'
import { agentRecordKey } from '../src/agent-records.ts'
import { preloadLibp2p } from '../src/optional-packages.ts'
import { addressOf, openNode } from './nodes.ts'
import { stockNode } from './stock-node.ts'

await preloadLibp2p()
const { hybridNoise } = await import('../src/hybrid-noise.ts')

verifies('R261')

test('the hybrid handshake is met under the name that others give it', async () => {
  const protocol = '/noise-mlkem768-hfs/0.2.0'
  await using node = await openNode()
  await using other = await stockNode({ encrypter: hybridNoise({ random, protocol }) })
  const peer = await node.dial(String(other.getMultiaddrs()[0]))
  assert.equal(peer.encryption, protocol)
})

test('a stock node is met with its own handshake, says who it is, and answers pings both ways', async () => {
  await using node = await openNode()
  await using stock = await stockNode()
  const address = String(stock.getMultiaddrs()[0])
  const peer = await node.dial(address)
  assert.equal(peer.encryption, '/noise')
  assert.equal(peer.peer, stock.peerId.toString())
  // libp2p pings by itself too, and only once at a time.
  const answers = (ping: Promise<number>) => ping.then(Number.isFinite, () => false)
  await eventually(() => answers(node.swarm.services.ping.ping(stock.peerId)), {
    what: 'an answer',
    everyMs: 20,
  })
  await eventually(() => answers(stock.services.ping.ping(node.swarm.peerId)), {
    what: 'an answer',
    everyMs: 20,
  })
  await eventually(
    async () => {
      const known = await node.swarm.peerStore.get(stock.peerId)
      return known.protocols.includes('/libp2p/circuit/relay/0.2.0/hop')
    },
    { what: 'identify' },
  )
})

test('who must not fall back to plain Noise leaves it out', async () => {
  await using node = await openNode({ plainNoise: false })
  await using stock = await stockNode()
  const refused = { code: 'LIBP2P_UNREACHABLE' }
  await assert.rejects(node.dial(String(stock.getMultiaddrs()[0])), refused)
  await assert.rejects(stock.dial(node.swarm.getMultiaddrs()))
})

test('the DHT of a stock node keeps our records, and we take none that speaks for another', async () => {
  const keys = AgentKeys.generate(random)
  const listenAddresses = ['/ip4/127.0.0.1/tcp/0']
  await using node = await openP2PNode({ keys, clock, random }, { listenAddresses })
  await using stock = await stockNode()
  await node.dial(String(stock.getMultiaddrs()[0]))
  const { contentRouting } = node.swarm
  const staticKey = keys.staticKey.publicKey
  const record = createPeerRecord(keys, { sequence: 1, nowMs: clock.wallMs(), staticKey })
  const key = agentRecordKey(keys.agent)
  await contentRouting.put(key, record.encoded)
  assert.deepEqual(await stock.contentRouting.get(key), record.encoded)
  const foreign = agentRecordKey(AgentKeys.generate(random).agent)
  await stock.contentRouting.put(foreign, record.encoded).catch(() => {})
  assert.deepEqual(await stock.contentRouting.get(foreign), record.encoded)
  await assert.rejects(contentRouting.get(foreign))
})

test('topics reach a stock node and come from it', async () => {
  await using node = await openNode()
  await using stock = await stockNode()
  const heard = { node: [] as string[], stock: [] as string[] }
  const ours = node.swarm.services.pubsub
  const theirs = stock.services.pubsub
  const read = (data: Uint8Array) => utf8Decode(data) ?? ''
  ours.addEventListener('message', ({ detail }) => heard.node.push(read(detail.data)))
  theirs.addEventListener('message', ({ detail }) => heard.stock.push(read(detail.data)))
  for (const pubsub of [ours, theirs]) pubsub.subscribe('news')
  await node.dial(String(stock.getMultiaddrs()[0]))
  await eventually(
    () => [ours, theirs].every((pubsub) => pubsub.getSubscribers('news').length === 1),
    { what: 'subscriptions' },
  )
  await ours.publish('news', utf8Encode('from us'))
  await theirs.publish('news', utf8Encode('from them'))
  await eventually(() => heard.node.length === 1 && heard.stock.length === 1, { what: 'the news' })
  assert.deepEqual(heard, { node: ['from them'], stock: ['from us'] })
})

test('agents meet through a stock relay, with their own handshake end to end', async () => {
  await using relay = await stockNode()
  const bootstrap = [String(relay.getMultiaddrs()[0])]
  await using hidden = await openNode({ listenAddresses: [], bootstrap })
  await using caller = await openNode({ listenAddresses: [] })
  await eventually(() => hidden.addresses.length > 0, { what: 'an address at the relay' })
  assert.match(addressOf(hidden), /\/p2p-circuit\/p2p\//)
  const peer = await caller.dial(addressOf(hidden))
  assert.deepEqual(
    [peer.peer, peer.isRelayed, peer.encryption],
    [hidden.agent, true, '/noise-mlkem768-hfs/0.1.0'],
  )
})
