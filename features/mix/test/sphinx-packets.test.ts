// What agents send with `mix.keyExchange = "sphinx"`, as the code that passes Katzenpost's vectors reads it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { X25519KeyPair } from '@myelin/crypto'
import { SeededRandom, VirtualClock, verifies } from '@myelin/testkit'
import { MixNode } from '../src/mix-node.ts'
import { createSphinxPacket, openSphinxPacket } from '../src/sphinx/index.ts'
import { openSphinxMixPacket, sphinxPacketBytes, sphinxPackets } from '../src/sphinx-packets.ts'

const random = new SeededRandom('sphinx packets')
const bytes = (length: number) => random.fill(new Uint8Array(length))
const keys = [0, 1, 2, 3].map(() => ({ curve: X25519KeyPair.generate(random) }))
const hops = keys.map(({ curve }, i) => ({
  agent: bytes(32),
  sealKey: curve.publicKey,
  delayMs: 10 + i,
  run: 7,
}))
const options = { random, nowMs: 120_000 }

function walk(first: Uint8Array) {
  const packets = [first]
  for (const [i, key] of keys.slice(0, -1).entries()) {
    const opened = openSphinxMixPacket(packets[i] as Uint8Array, [key])
    assert.ok(opened.ok && opened.value.kind === 'onward')
    const { to, delayMs, madeMs, run, packet } = opened.value
    assert.deepEqual([to, delayMs, madeMs, run], [hops[i + 1]?.agent, 10 + i, 120_000, 7])
    packets.push(packet)
  }
  // The right key is not the newest.
  return { packets, last: openSphinxMixPacket(packets.at(-1) as Uint8Array, keys) }
}

test('a packet is one of Katzenpost, of one length, and shares no bytes between two hops', () => {
  verifies('R216')
  const data = bytes(sphinxPackets.dataBytes)
  const { packets, last } = walk(sphinxPackets.createPacket(data, hops, options) as Uint8Array)
  assert.deepEqual(last.ok && last.value.kind === 'here' && last.value.data, data)
  for (const [i, packet] of packets.entries()) {
    assert.equal(packet.length, sphinxPacketBytes)
    assert.ok(openSphinxPacket(packet, keys[i]?.curve as X25519KeyPair).ok)
    const earlier = Buffer.concat(packets.slice(0, i))
    for (let at = 0; at + 8 <= packet.length; at += 4)
      assert.ok(!earlier.includes(Buffer.from(packet.subarray(at, at + 8))))
  }
})

test('an answer takes a reply block, and opens only unchanged', () => {
  const made = sphinxPackets.createReplyBlock(hops, options) ?? assert.fail()
  assert.equal(made.block.length, sphinxPackets.replyBlockBytes)
  assert.equal(sphinxPackets.createReply(bytes(sphinxPackets.dataBytes + 1), made.block), undefined)
  const { to, packet } = sphinxPackets.createReply(Uint8Array.of(4), made.block) ?? assert.fail()
  assert.deepEqual([to, packet.length], [hops[0]?.agent, sphinxPacketBytes])
  const { last } = walk(packet)
  assert.ok(last.ok && last.value.kind === 'here' && last.value.isReply)
  assert.deepEqual([last.value.tag, made.open(last.value.data)], [made.tag, Uint8Array.of(4)])
  assert.equal(made.open(last.value.data.with(900, (last.value.data[900] ?? 0) ^ 1)), undefined)
})

test('changed, foreign and repeated packets are refused, and those without a time', () => {
  const packet = sphinxPackets.createPacket(bytes(5), hops, options) as Uint8Array
  const flipped = (at: number) => packet.with(at, (packet[at] ?? 0) ^ 1)
  const faultOf = (opened: { ok: boolean; fault?: string }) => opened.fault
  assert.equal(faultOf(openSphinxMixPacket(flipped(100), keys)), 'mix_mac')
  assert.equal(faultOf(openSphinxMixPacket(packet, keys.slice(1))), 'mix_mac')
  assert.equal(faultOf(openSphinxMixPacket(packet.subarray(1), keys)), 'mix_length')
  assert.equal(faultOf(walk(flipped(2000)).last), 'mix_payload')
  const node = { id: bytes(32), publicKey: hops[0]?.sealKey as Uint8Array, commands: [] }
  const bare = createSphinxPacket(new Uint8Array(2032), [node], random) as Uint8Array
  assert.equal(faultOf(openSphinxMixPacket(bare, keys)), 'mix_payload')

  const clock = new VirtualClock()
  const fresh = sphinxPackets.createPacket(bytes(5), hops, { random, nowMs: clock.wallMs() })
  const [running, restarted] = [7, 8].map((number) => {
    const open = (one: Uint8Array) => openSphinxMixPacket(one, keys)
    const run = { number, isFirst: false }
    return new MixNode({ clock, open, run, send: () => {}, receive: () => {} })
  })
  assert.deepEqual(
    [running, running, restarted].map((mix) =>
      faultOf(mix?.processPacket(fresh as Uint8Array) ?? assert.fail()),
    ),
    [undefined, 'mix_repeated', 'mix_old'],
  )
})
