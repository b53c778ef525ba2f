// Control frames share their packets where they can, because on a slow link each packet costs more than such a frame.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { acceptSession, dialSession } from '@myelin/session'
import { VirtualClock } from '@myelin/testkit'
import type { ByteStream } from '@myelin/transport'
import {
  acknowledgeMs,
  firstPings,
  quietMs,
  recordBytesMax,
  roundTripSpanMs,
} from '../src/limits.ts'
import { RoundTrips } from '../src/messages/round-trips.ts'
import { SendWindow } from '../src/messages/send-window.ts'
import { RecordBuffers } from '../src/records/record-buffers.ts'
import type { RecordSealer } from '../src/records/record-cipher.ts'
import { RecordWriter } from '../src/records/record-writer.ts'
import { party, until, wire } from './pair.ts'
import { travellers } from './travellers.ts'

test('a marker leaves in one write with the data before it', () => {
  const clock = new VirtualClock()
  const calls: (string | number)[] = []
  const stream = {
    cork: () => calls.push('cork'),
    write: ({ length }: Uint8Array) => calls.push(length) > 0,
    uncork: () => calls.push('uncork'),
  }
  const writer = new RecordWriter({
    stream: stream as unknown as ByteStream,
    sealer: { seal: (plaintext: Uint8Array) => plaintext.slice() } as unknown as RecordSealer,
    buffers: new RecordBuffers(),
    clock,
    compression: 'none',
    compressionThresholdBytes: 0,
    rekey: { messages: Infinity, bytes: Infinity, ms: Infinity },
  })
  const counts = { dataBytes: () => 0, receivedBytes: () => 0, marked() {} }
  const window = new SendWindow({ writer, roundTrips: new RoundTrips(clock, 1), ...counts })
  writer.begin(8000)
  writer.commit(8000, 1)
  window.mark()
  // A ping is its kind and a nonce of eight bytes.
  assert.deepEqual(calls, ['cork', 8000, 9, 'uncork'])
})

test('a pong takes a planned acknowledgement along', async () => {
  const { clock, bob, near, far } = await travellers()
  await clock.advance(acknowledgeMs)
  near.post('data', new Uint8Array(randomBytes(1000)))
  await until(() => bob.messages.length === 1)
  await near.ping()
  const { bytesSent } = far.stats
  await clock.advance(acknowledgeMs)
  assert.equal(far.stats.bytesSent, bytesSent)
  await near.close()
})

/** The step between markers on a padded transport, after the first 64 KiB were confirmed at this rate. */
async function paddedPieceAt(kbit: number, writingMs = 0): Promise<number> {
  const clock = new VirtualClock()
  let nonce: Uint8Array = new Uint8Array()
  const control = (frame: Uint8Array) => {
    nonce = frame.subarray(1)
  }
  const writer = { bytes: 65_536, offset: 0, control, seal: () => true, endRecord() {} }
  const counts = { dataBytes: () => 0, receivedBytes: () => 0, marked() {} }
  const roundTrips = new RoundTrips(clock, roundTripSpanMs)
  roundTrips.add(2000)
  const window = new SendWindow({ writer, roundTrips, isPadded: true, ...counts })
  await clock.advance(writingMs)
  window.mark()
  await clock.advance((8 * writer.bytes) / kbit)
  assert.ok(window.pongReceived(nonce))
  return window.pieceBytes
}

test('markers on a padded transport are two records apart, and one on a very slow path', async () => {
  assert.equal(await paddedPieceAt(256), 2 * recordBytesMax)
  assert.equal(await paddedPieceAt(20), recordBytesMax)
  assert.equal(await paddedPieceAt(256, 120_000), recordBytesMax, 'a trickle proves no rate')
})

for (const [isPadded, pings] of [
  [false, firstPings],
  [true, 1],
] as const)
  test(`a new session measures a path with ${pings} pings if it is${isPadded ? '' : ' not'} padded`, async () => {
    const clock = new VirtualClock()
    const [alice, bob] = [party({ clock }), party({ clock })]
    const [near, far] = await wire()
    const [session] = await Promise.all([
      dialSession(Object.assign(near, { isPadded }), alice.environment, {
        handlers: alice.handlers,
      }),
      acceptSession(Object.assign(far, { isPadded }), bob.environment, { handlers: bob.handlers }),
    ])
    await session.ping()
    const before = session.stats.bytesSent
    await clock.advance(quietMs)
    assert.equal(session.isPadded, isPadded)
    // Each side pings and answers, with nine bytes; a record adds 26, and two frames may share one.
    const bytes = session.stats.bytesSent - before
    assert.ok(bytes >= pings * (26 + 2 * 9) && bytes <= pings * 2 * (26 + 9), `${bytes} bytes`)
    await session.close()
  })
