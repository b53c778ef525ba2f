import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Simulation, VirtualClock, verifies } from '@myelin/testkit'
import { MixNode } from '../src/mix-node.ts'
import { createMixPacket, mixDataBytes, mixPacketBytes, openMixPacket } from '../src/packet.ts'
import { MessageParts, splitMessage } from '../src/parts.ts'
import { type Agent, bytes, newAgent, random } from './mix-path.ts'

const nowMs = Date.UTC(2026, 0, 1)

const create = (data: Uint8Array, hops: readonly Agent[]) =>
  createMixPacket(data, hops, { random, nowMs }) as Uint8Array

test('a packet passes up to three agents, and only the last learns what is in it', () => {
  for (const count of [1, 2, 3, 4]) {
    const agents = Array.from({ length: count }, (_, i) => newAgent(10 * i))
    const data = bytes(mixDataBytes)
    let packet = create(data, agents)
    for (const [i, { pair, delayMs }] of agents.entries()) {
      assert.equal(packet.length, mixPacketBytes)
      const opened = openMixPacket(packet, () => pair)
      assert.ok(opened.ok, `agent ${i} of ${count}: ${opened.ok ? '' : opened.fault}`)
      if (opened.value.kind === 'here') {
        assert.equal(i, count - 1)
        assert.deepEqual(opened.value.data, data)
        continue
      }
      assert.deepEqual(opened.value.to, agents[i + 1]?.agent)
      assert.equal(opened.value.delayMs, delayMs)
      packet = opened.value.packet
    }
  }
})

test('a packet that was marked on its way is refused, or its payload is destroyed', () => {
  const agents = [newAgent(), newAgent()]
  const [first, last] = agents as [Agent, Agent]
  const packet = create(bytes(100), agents)
  const payloadAt = mixPacketBytes - 2048
  for (const at of [0, 600, 1135, 1140, payloadAt - 1]) {
    const marked = packet.slice()
    marked[at] = (marked[at] as number) ^ 1
    const isKeyId = at < 8
    const opened = openMixPacket(marked, () => first.pair)
    assert.ok(isKeyId || !opened.ok, `byte ${at}`)
  }
  const marked = packet.slice()
  marked[payloadAt + 1000] = (marked[payloadAt + 1000] as number) ^ 1
  const opened = openMixPacket(marked, () => first.pair)
  assert.ok(opened.ok && opened.value.kind === 'onward')
  const arrived = openMixPacket(opened.value.packet, () => last.pair)
  assert.deepEqual(arrived, { ok: false, fault: 'mix_payload' })
})

/** How far the differences between packets that enter an agent and those that leave it are from uniform. */
function chiSquareOfDifferences(): number {
  const agents = [newAgent(), newAgent(), newAgent()]
  const counts = new Array<number>(256).fill(0)
  for (let i = 0; i < 40; i += 1) {
    // Cover traffic is a packet with random data, and cannot be told from others.
    const data = i % 2 === 0 ? new Uint8Array(100) : bytes(mixDataBytes)
    const packet = create(data, agents)
    const opened = openMixPacket(packet, () => (agents[0] as Agent).pair)
    assert.ok(opened.ok && opened.value.kind === 'onward')
    const { packet: next } = opened.value
    for (const [at, byte] of packet.entries()) {
      const difference = byte ^ (next[at] as number)
      counts[difference] = (counts[difference] as number) + 1
    }
  }
  const expected = (40 * mixPacketBytes) / 256
  return counts.reduce((sum, count) => sum + (count - expected) ** 2 / expected, 0)
}

test('what enters an agent and what leaves it have no more in common than chance', () => {
  verifies('R218', 'R252')
  // 255 degrees of freedom: 99.9 % of uniform samples are below 330. A bias shows in most of three.
  const samples = Array.from({ length: 3 }, chiSquareOfDifferences)
  assert.ok(samples.filter((chiSquare) => chiSquare < 330).length >= 2, `chi-square ${samples}`)
})

test('an agent mixes packets, and refuses those that come again, even after a restart', async () => {
  verifies('R220')
  const clock = new VirtualClock()
  const [mixer, bob] = [newAgent(50), newAgent()]
  const sent: Uint8Array[] = []
  const start = () => {
    const node = new MixNode({
      clock,
      open: (packet) => openMixPacket(packet, () => mixer.pair),
      send: (_to, packet) => sent.push(packet),
      receive: () => assert.fail('nothing is for the mixer'),
    })
    node.start()
    return node
  }
  const node = start()
  const madeAt = { random, nowMs: clock.wallMs() }
  const slow = createMixPacket(bytes(5), [mixer, bob], madeAt) as Uint8Array
  const fast = createMixPacket(bytes(6), [{ ...mixer, delayMs: 10 }, bob], madeAt) as Uint8Array
  assert.deepEqual(node.processPacket(slow), { ok: true, value: 'forwarded' })
  assert.deepEqual(node.processPacket(fast), { ok: true, value: 'forwarded' })
  assert.deepEqual(node.processPacket(slow), { ok: false, fault: 'mix_repeated' })
  await clock.advance(60)
  const lengths = sent.map((packet) => {
    const opened = openMixPacket(packet, () => bob.pair)
    return opened.ok && opened.value.kind === 'here' ? opened.value.data.length : 0
  })
  assert.deepEqual(lengths, [6, 5])
  await clock.advance(180_000)
  assert.deepEqual(start().processPacket(slow), { ok: false, fault: 'mix_old' })
})

test('a long message arrives in parts of any order', () => {
  const message = bytes(10_000)
  const { id, parts } = splitMessage(message, random) ?? assert.fail('the message is short')
  const intake = new MessageParts()
  const taken = parts.toReversed().map((part) => intake.take(part))
  assert.deepEqual(taken.at(-1), { id, message })
  assert.ok(taken.slice(0, -1).every((one) => one === undefined))
  assert.equal(intake.take(bytes(10)), undefined)
})

test('packets of one peer do not take the room of others, and none waits longer than a minute', () => {
  const simulation = new Simulation({ seed: 1 })
  const { clock } = simulation.host('mixer').ports
  const to = bytes(32)
  let sent = 0
  const node = new MixNode({
    clock,
    open: (packet) => {
      const common = { tag: packet, madeMs: clock.wallMs() }
      return { ok: true, value: { ...common, kind: 'onward', to, delayMs: 600_000, packet } }
    },
    send: () => {
      sent += 1
    },
    receive: () => {},
  })
  node.start()
  const outcomes = Array.from({ length: 3000 }, () => node.processPacket(bytes(16), 'mallory'))
  assert.equal(outcomes.filter(({ ok }) => ok).length, 2048)
  assert.deepEqual(outcomes.at(-1), { ok: false, fault: 'mix_full' })
  assert.equal(node.processPacket(bytes(16), 'alice').ok, true)
  simulation.advanceAtOnce(60_100)
  assert.deepEqual([sent, node.held], [2049, 0])
})
