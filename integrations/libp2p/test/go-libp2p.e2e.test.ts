// With go-libp2p, built from its own modules: npm run lab -- go-peer.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexEncode, utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { GoPeer, skipWithoutGoPeer } from '@myelin/fixtures/transports/go-peer'
import { AgentKeys, createPeerRecord } from '@myelin/identity'
import { eventually, verifies } from '@myelin/testkit'
import { agentRecordKey } from '../src/agent-records.ts'
import { addressOf, openNode } from './nodes.ts'

verifies('R261')

const skip = skipWithoutGoPeer()

test('go-libp2p and we identify and ping each other, over plain Noise', { skip }, async () => {
  await using go = await GoPeer.start()
  await using node = await openNode()
  assert.equal((await node.dial(go.address)).encryption, '/noise')
  assert.equal(await go.ask('ping', addressOf(node)), 'ok')
  const answer = () => node.swarm.services.ping.ping(node.connection(go.id)?.remotePeer as never)
  await eventually(() => answer().then(Number.isFinite, () => false), {
    what: 'an answer',
    everyMs: 20,
  })
  await eventually(async () => /^myelin\//.test(await go.ask('agent', node.agent)), {
    what: 'who we are',
  })
})

test('records of agents go through the DHT of go-libp2p, both ways', { skip }, async () => {
  await using go = await GoPeer.start()
  await using node = await openNode({ bootstrap: [go.address] })
  const { contentRouting } = node.swarm
  const recordOf = (keys: AgentKeys) => {
    const { publicKey: staticKey } = keys.staticKey
    const { encoded } = createPeerRecord(keys, { sequence: 1, nowMs: clock.wallMs(), staticKey })
    const key = agentRecordKey(keys.agent)
    return { key, name: utf8Decode(key) ?? '', encoded, hex: hexEncode(encoded) }
  }
  const [ours, theirs] = [AgentKeys, AgentKeys].map((kind) => recordOf(kind.generate(random)))
  assert.ok(ours && theirs)
  await contentRouting.put(ours.key, ours.encoded)
  assert.equal(await go.ask('get', ours.name), ours.hex)
  assert.equal(await go.ask('put', theirs.name, theirs.hex), '')
  assert.equal(hexEncode(await contentRouting.get(theirs.key)), theirs.hex)
})

test('gossipsub carries news to go-libp2p and back', { skip }, async () => {
  await using go = await GoPeer.start()
  await using node = await openNode()
  const { pubsub } = node.swarm.services
  const heard: string[] = []
  pubsub.addEventListener('message', ({ detail }) => heard.push(utf8Decode(detail.data) ?? ''))
  pubsub.subscribe('news')
  await node.dial(go.address)
  await eventually(() => pubsub.getSubscribers('news').length === 1, { what: 'its subscription' })
  // Gossipsub drops what is published before its own stream to the peer is open.
  let answer: string | undefined
  void go.ask('hear').then((text) => {
    answer = text
  })
  await eventually(
    async () => {
      await pubsub.publish('news', utf8Encode('from-us'))
      return answer !== undefined
    },
    { what: 'that it hears our news', everyMs: 20 },
  )
  assert.equal(answer, 'from-us')
  await eventually(
    async () => {
      await go.ask('publish', 'from-go')
      return heard.includes('from-go')
    },
    { what: 'its news', everyMs: 20 },
  )
})

test('agents meet through a relay of go-libp2p', { skip }, async () => {
  await using go = await GoPeer.start()
  await using hidden = await openNode({ listenAddresses: [], bootstrap: [go.address] })
  await using caller = await openNode({ listenAddresses: [] })
  await eventually(() => hidden.addresses.length > 0, { what: 'an address at the relay' })
  const peer = await caller.dial(addressOf(hidden))
  assert.deepEqual([peer.isRelayed, peer.encryption], [true, '/noise-mlkem768-hfs/0.1.0'])
})
