import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock, verifies } from '@myelin/testkit'
import { MixNode, type MixRun } from '../src/mix-node.ts'
import { createMixPacket, openMixPacket } from '../src/packet.ts'
import { SeenTags } from '../src/seen-tags.ts'
import { bytes, newAgent, random } from './mix-path.ts'

const minuteMs = 60_000
const [mixer, bob] = [newAgent(), newAgent()]

async function place() {
  const clock = new VirtualClock()
  await clock.advance(minuteMs - (clock.wallMs() % minuteMs) + 1000)
  const start = (run: MixRun) => {
    const open = (packet: Uint8Array) => openMixPacket(packet, () => mixer.pair)
    const node = new MixNode({ clock, run, open, send: () => {}, receive: () => {} })
    node.start()
    return (packet: Uint8Array) => {
      const processed = node.processPacket(packet)
      return processed.ok ? processed.value : processed.fault
    }
  }
  const make = (run: number, aheadMs = 0) => {
    const options = { random, nowMs: clock.wallMs() + aheadMs }
    return createMixPacket(bytes(5), [{ ...mixer, run }, bob], options) as Uint8Array
  }
  return { clock, start, make }
}

test('a packet does not pass again after a restart in its own minute, or if its clock is ahead', async () => {
  verifies('R220', 'R252')
  const { clock, start, make } = await place()
  const packets = [make(1), make(1, 5 * minuteMs), make(0)]
  assert.deepEqual(packets.map(start({ number: 1, isFirst: true })), Array(3).fill('forwarded'))
  await clock.advance(1000)
  const again = start({ number: 2, isFirst: false })
  assert.deepEqual(packets.map(again), Array(3).fill('mix_old'))
  assert.equal(again(make(2)), 'forwarded')
  await clock.advance(minuteMs)
  assert.equal(again(make(0)), 'forwarded', 'a sender that names no run waits for the next minute')
})

test('packets of a wrong time are refused, whatever run they name', async () => {
  const { start, make } = await place()
  const process = start({ number: 1, isFirst: true })
  const outcomes = [-11, -9, 9, 11].map((minutes) => process(make(1, minutes * minuteMs)))
  assert.deepEqual(outcomes, ['mix_old', 'forwarded', 'forwarded', 'mix_old'])
})

test('a flood of packets cannot make a mix forget one, and its memory stays bounded', () => {
  verifies('R252')
  const seen = new SeenTags(1000)
  const nowMs = 100 * minuteMs
  const packets = Array.from({ length: 3000 }, (_, i) => {
    return { tag: bytes(16), madeMs: nowMs - (i % 9) * minuteMs }
  })
  const add = ({ tag, madeMs }: (typeof packets)[number]) => seen.add(tag, madeMs, nowMs)
  assert.ok(packets.slice(0, 1000).every(add))
  packets.slice(1000).forEach(add)
  assert.ok(seen.size <= 1000)
  assert.ok(!packets.some(add))
  assert.ok(add({ tag: bytes(16), madeMs: nowMs }), 'the present minute is the last to be refused')
  seen.add(bytes(16), nowMs + 21 * minuteMs, nowMs + 21 * minuteMs)
  assert.equal(seen.size, 1)
})
