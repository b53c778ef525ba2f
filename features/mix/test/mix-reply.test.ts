import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock, verifies } from '@myelin/testkit'
import { curveMixFormat, hybridMixFormat } from '../src/format.ts'
import { MixNode } from '../src/mix-node.ts'
import { openAnyMixPacket } from '../src/packet.ts'
import { createReply, createReplyBlock } from '../src/reply-block.ts'
import { type Agent, bytes, newAgent, random, travel } from './mix-path.ts'

const path = [newAgent(), newAgent(), newAgent(), newAgent()]
const clock = new VirtualClock()
const blockOf = (format = hybridMixFormat) =>
  createReplyBlock(path, { random, nowMs: clock.wallMs(), format }) ?? assert.fail('no block')

test('a reply block brings one packet to its maker, and names only the first mix', () => {
  verifies('R216')
  for (const format of [hybridMixFormat, curveMixFormat]) {
    const { block, tag, open } = blockOf(format)
    const names = path.map(({ agent }) => Buffer.from(block).includes(Buffer.from(agent)))
    assert.deepEqual(names, [true, false, false, false])
    const data = bytes(format.dataBytes)
    const { to, packet } = createReply(data, block, format) ?? assert.fail('no reply')
    assert.deepEqual([to, packet.length], [path[0]?.agent, format.packetBytes])
    const arrived = travel(packet, path)
    assert.deepEqual([arrived.isReply, arrived.tag, open(arrived.data)], [true, tag, data])
  }
})

test('the first mix refuses a second reply with the same block', () => {
  const node = new MixNode({
    clock,
    open: (packet) => openAnyMixPacket(packet, () => (path[0] as Agent).pair),
    send: () => {},
    receive: () => {},
  })
  node.start()
  const { block } = blockOf()
  const reply = () => node.processPacket(createReply(bytes(9), block)?.packet as Uint8Array)
  assert.deepEqual([reply().ok, reply()], [true, { ok: false, fault: 'mix_repeated' }])
})

test('a reply that was changed, or made by a mix that has seen its header, does not open', () => {
  const { block, open } = blockOf()
  const packet = createReply(bytes(9), block)?.packet as Uint8Array
  assert.equal(open(travel(packet.with(-1, ~(packet.at(-1) as number)), path).data), undefined)
  const withoutSecret = block.slice().fill(0, 32, 64)
  const forged = createReply(bytes(9), withoutSecret)?.packet as Uint8Array
  assert.equal(open(travel(forged, path).data), undefined)
})

test('no reply is made of a damaged block, or of too much data', () => {
  const { block } = blockOf()
  assert.equal(createReply(bytes(9), block.subarray(1)), undefined)
  assert.equal(createReply(bytes(hybridMixFormat.dataBytes + 1), block), undefined)
})
