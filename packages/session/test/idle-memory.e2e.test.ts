// What an idle session holds of its own: all that stands on the heap and in buffers for a thousand of them, less what
// stands there for as many byte streams without a session. In a process of its own, where nobody else's objects count.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { Session } from '@myelin/session'
import { VirtualClock, verifies } from '@myelin/testkit'
import type { ByteStream } from '@myelin/transport'
import { secretSlots } from '../src/lasting-session.ts'
import { quietMs, restDelayMs } from '../src/limits.ts'
import { directionSlots } from '../src/records/record-cipher.ts'
import { secretBytes } from '../src/records/traffic-secrets.ts'
import { connect, party, wire } from './pair.ts'

setFlagsFromString('--expose-gc')
// Else holes that garbage has left between objects count as used.
setFlagsFromString('--compact-on-every-full-gc')
const collect = runInNewContext('gc') as () => void

/** Of both kinds, since each wire has two ends. */
const wires = 500
const ownBytesMax = 1_024
const recordStateBytesMax = 100
/** At most. */
const counterBytes = 8
const thousandSessionsBytesMax = 10e6

async function used(): Promise<{ heap: number; all: number }> {
  for (let i = 0; i < 4; i += 1) {
    collect()
    await new Promise((resolve) => setImmediate(resolve))
  }
  const { heapUsed, external } = process.memoryUsage()
  return { heap: heapUsed, all: heapUsed + external }
}

/** Streams that have carried something, as those of sessions have. */
async function usedStreams(): Promise<ByteStream[]> {
  const streams: ByteStream[] = []
  const nothing = { data: () => {}, drain: () => {}, end: () => {}, closed: () => {} }
  for (let i = 0; i < wires; i += 1) {
    const ends = await wire()
    for (const end of ends) end.attach(nothing)
    for (let j = 0; j < 4; j += 1) for (const end of ends) end.write(new Uint8Array(100))
    streams.push(...ends)
  }
  return streams
}

test('a thousand idle sessions hold less than a KiB each, and 100 bytes for their records', {
  tags: ['slow'],
}, async () => {
  verifies('R063', 'R065', 'R066')
  const clock = new VirtualClock()
  const options = { clock, heartbeatIntervalMs: 1e9 }
  const [alice, bob] = [party(options), party(options)]
  const sessions: Session[] = []
  const open = async (count: number) => {
    for (let i = 1; i <= count; i += 1) {
      const { near, far } = await connect(alice, bob)
      sessions.push(near, far)
      if (i % 20 === 0) await clock.advance(2 * restDelayMs + quietMs)
    }
  }
  // Code, tables, and memory that sessions share.
  await open(100)
  const first = await used()
  const streams = await usedStreams()
  const before = await used()
  const streamBytes = (before.heap - first.heap) / streams.length
  const [slotsBefore, directionsBefore] = [secretSlots.taken, directionSlots.taken]
  await open(wires)
  const after = await used()
  // Tables that grow meanwhile only add to what is measured, so the least of several counts.
  const heaps = [before.heap, after.heap]
  for (let more = 0; more < 2; more += 1) {
    await open(wires)
    heaps.push((await used()).heap)
  }
  assert.ok(sessions.every(({ isOpen }) => isOpen))

  const grown = heaps.slice(1).map((heap, i) => heap - (heaps[i] as number))
  const heapBytes = Math.min(...grown) / streams.length - streamBytes
  const bytes = heapBytes + secretSlots.slotBytes
  assert.ok(bytes < ownBytesMax, `${bytes.toFixed(0)} bytes for each idle session`)

  // With their streams, and with all memory that was taken in larger pieces on the way.
  const allBytes = after.all - before.all
  assert.ok(allBytes < thousandSessionsBytesMax, `${allBytes} bytes for a thousand sessions`)

  // One slot for each, which holds both secrets of the records and that of the exporter; keys and salts follow from them.
  assert.equal(secretSlots.taken - slotsBefore, 3 * streams.length)
  assert.equal(directionSlots.taken, directionsBefore)
  const recordStateBytes = secretSlots.slotBytes - secretBytes + 2 * counterBytes
  assert.ok(recordStateBytes < recordStateBytesMax, `${recordStateBytes} bytes for the records`)
})
