// Messages that an author has signed together: who gets them, and what becomes of false ones.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { type AgentId, AgentKeys, sealBatch, verifyEnvelopeApart } from '@myelin/identity'
import {
  type Delivery,
  Gossip,
  type GossipParts,
  Publisher,
  type PublisherParts,
  tagOf,
  topicId,
} from '@myelin/overlay'
import { eventually, VirtualClock, verifies } from '@myelin/testkit'
import type { Message } from '@myelin/wire'
import { decodeGossip, encodeGossip, type GossipMessage } from '../src/gossip/message.ts'

verifies('R039', 'R276')

const news = topicId('news')
const newsTag = tagOf(news)
const peers = Array.from({ length: 8 }, () => AgentKeys.generate(systemRandom))
const [ann, ben, cem] = peers as [AgentKeys, AgentKeys, AgentKeys]
const clock = new VirtualClock()

function messagesOf(count: number, by = ann): Message[] {
  const ids = Array.from({ length: count }, () => systemRandom.fill(new Uint8Array(16)))
  const said = { version: 1, from: by.publicKey, to: news, type: 'data' }
  return ids.map((id, i) => ({ ...said, id, timestampMs: clock.wallMs(), payload: Buffer.of(i) }))
}

function framesOf(count: number): Uint8Array[] {
  const sealed = sealBatch(messagesOf(count), ann)
  return sealed.map((one) => encodeGossip({ kind: 'batched', ...one }))
}

function scene(options: Partial<GossipParts> = {}) {
  const sent: { readonly to: AgentId; readonly message: GossipMessage; bytes: Uint8Array }[] = []
  const heard: Delivery[] = []
  const gossip = new Gossip({
    clock,
    random: systemRandom,
    candidates: () => peers.map(({ agent }) => agent),
    send: (to, bytes) => {
      const decoded = decodeGossip(bytes)
      sent.push({ to, bytes, message: decoded.ok ? decoded.value : assert.fail(decoded.fault) })
    },
    ...options,
  })
  gossip.start()
  gossip.listen(newsTag, { handle: (it) => heard.push(it) })
  const say = (from: AgentKeys, frame: Uint8Array) => {
    const taken = gossip.receive(from.agent, frame)
    return taken.ok ? 'ok' : taken.fault
  }
  const sentOf = (kind: GossipMessage['kind']) =>
    sent.filter(({ message }) => message.kind === kind)
  return { gossip, heard, sentOf, say }
}

test('messages of a batch are handled and passed on each once, in any order and from anybody', () => {
  const { gossip, heard, sentOf, say } = scene()
  const frames = framesOf(20).reverse()
  for (const [i, frame] of frames.entries()) assert.equal(say(i % 2 ? ben : cem, frame), 'ok')
  for (const frame of frames) assert.equal(say(cem, frame), 'ok')
  assert.deepEqual(
    heard.map(({ envelope, author }) => [envelope.payload[0], author]),
    frames.map((_, i) => [19 - i, ann.agent]),
  )
  assert.deepEqual([gossip.counts.delivered, gossip.counts.duplicates], [20, 20])
  const told = new Set(sentOf('batched').map(({ bytes }) => Buffer.from(bytes).toString('hex')))
  assert.deepEqual(told, new Set(frames.map((frame) => Buffer.from(frame).toString('hex'))))
})

test('a false message of a batch is refused, and does not stand in the way of the genuine one', async () => {
  for (const verifyApart of [undefined, verifyEnvelopeApart]) {
    const refused: string[] = []
    const apart = verifyApart && {
      verifyApart,
      refused: (_: AgentId, it: string) => refused.push(it),
    }
    const { heard, say } = scene(apart)
    // By now all signatures go to other threads.
    for (let i = 0; i < 60; i += 1) say(cem, framesOf(2)[0] as Uint8Array)
    for (let i = 0; i < 60; i += 1) say(cem, framesOf(2)[0] as Uint8Array)
    const [genuine, other] = framesOf(2) as [Uint8Array, Uint8Array]
    const forged = new Uint8Array(genuine)
    // A sibling in the proof.
    forged[10] = (forged[10] as number) ^ 1
    const fault = say(ben, forged)
    assert.equal(fault, verifyApart === undefined ? 'envelope_signature' : 'ok')
    assert.deepEqual([say(cem, genuine), say(cem, other)], ['ok', 'ok'])
    // The threads finish in any order.
    await eventually(() => heard.length >= 122 && (verifyApart === undefined || refused.length > 0))
    assert.equal(heard.length, 122)
    assert.deepEqual(refused, verifyApart === undefined ? [] : ['envelope_signature'])
  }
})

test('a copy that was changed on its way is not handled, before and after the genuine message', () => {
  const { gossip, heard, say } = scene()
  const [first, second] = framesOf(2) as [Uint8Array, Uint8Array]
  const changed = new Uint8Array(first)
  const payloadAt = changed.length - 64 - '.signature'.length - 3
  changed[payloadAt] = 9
  assert.equal(say(ben, changed), 'envelope_signature')
  assert.deepEqual([say(cem, first), say(ben, changed), say(cem, second)], ['ok', 'ok', 'ok'])
  assert.deepEqual(
    heard.map(({ envelope }) => envelope.payload[0]),
    [0, 1],
  )
  assert.equal(gossip.counts.duplicates, 1)
  for (let length = 0; length < 80; length += 1) {
    const cut = scene().say(ben, first.subarray(0, length))
    assert.notEqual(cut, 'ok', `${length} bytes`)
  }
  for (let length = 0; length < 80; length += 1)
    assert.notEqual(scene().say(ben, new Uint8Array(length).fill(1)), 'ok')
})

test('a message of a batch counts less than one with a signature of its own', {
  tags: ['slow'],
}, () => {
  const { say } = scene()
  const faults = Array.from({ length: 50 }, () => framesOf(64)).flatMap((frames) =>
    frames.map((frame) => say(ben, frame)),
  )
  assert.ok(faults.every((fault) => fault === 'ok'))
  const alone = Array.from({ length: 2_000 }, () => say(ben, framesOf(2)[0] as Uint8Array))
  assert.ok(alone.includes('author_rate'))
})

test('what is published alone goes at once, and what follows closely is signed together', async () => {
  const { gossip, sentOf } = scene()
  const parts: PublisherParts = { clock, gossip, signer: ann }
  const publisher = new Publisher(parts)
  const publish = (count: number) => {
    for (const message of messagesOf(count)) assert.ok(publisher.publish(message) >= 4)
  }
  const there = scene()
  const arrived = () => {
    const frames = new Map(
      [...sentOf('message'), ...sentOf('batched')].map((one) => [one.bytes, one.message.kind]),
    )
    for (const frame of frames.keys()) there.say(ben, frame)
    return [there.heard.length, [...frames.values()].filter((kind) => kind === 'batched').length]
  }
  publish(1)
  assert.deepEqual(arrived(), [1, 0])
  publish(10)
  assert.deepEqual(arrived(), [1, 0])
  await clock.advance(2)
  assert.deepEqual(arrived(), [11, 10])
  await clock.advance(2)
  publish(65)
  assert.deepEqual(arrived(), [11 + 65, 10 + 64])
  await clock.advance(10)
  publish(1)
  assert.deepEqual(arrived(), [11 + 66, 10 + 64])
  publish(3)
  publisher[Symbol.dispose]()
  assert.deepEqual(arrived(), [11 + 69, 10 + 67])
})
