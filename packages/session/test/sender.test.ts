// The way out by itself: what a message does that finds others waiting for the transport, with credit to spare.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { MemoryStream } from '@myelin/transport'
import { RoundTrips } from '../src/messages/round-trips.ts'
import { SendWindow } from '../src/messages/send-window.ts'
import { Sender } from '../src/messages/sender.ts'
import { RecordBuffers } from '../src/records/record-buffers.ts'
import { RecordSealer } from '../src/records/record-cipher.ts'
import { RecordWriter } from '../src/records/record-writer.ts'

test('a message behind those that wait for the transport waits too, however short and whatever the credit', () => {
  const { client } = MemoryStream.pair('/memory/a', '/memory/b', (callback) => callback())
  const writer = new RecordWriter({
    stream: client,
    sealer: new RecordSealer('chacha20-poly1305', new Uint8Array(32).fill(1)),
    buffers: new RecordBuffers(),
    clock: systemClock,
    compression: 'none',
    compressionThresholdBytes: 0,
    rekey: { messages: 1_000_000, bytes: 2 ** 30, ms: 1e9 },
  })
  const roundTrips = new RoundTrips(systemClock, 1e9)
  const window = new SendWindow({
    writer,
    roundTrips,
    dataBytes: () => 0,
    receivedBytes: () => 0,
    marked: () => {},
  })
  const streams = { isWaiting: false, sendOne: () => false }
  const sender = new Sender({ writer, streams, window }, () => {})
  sender.credit.raise(2 ** 30)
  writer.isBlocked = true
  sender.send(0, 1, 0, 0, new Uint8Array(1_000))
  const queuedBytes = sender.queuedBytes
  assert.ok(queuedBytes >= 1_000)
  const long = new Uint8Array(2 * writer.recordRoom)
  sender.send(0, 1, 1, 0, long)
  sender.send(0, 1, 2, 0, new Uint8Array(10))
  sender.sendMany(0, 1, 3, 0, [new Uint8Array(10), new Uint8Array(10)])
  assert.ok(sender.queuedBytes >= queuedBytes + long.length + 30)
  assert.equal(writer.roomBytes, writer.recordRoom, 'nothing was written')
  writer.isBlocked = false
  sender.pump()
  assert.equal(sender.queuedBytes, 0)
  assert.equal(sender.messagesSent, 5)
})
