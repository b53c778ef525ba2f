// Large records: when a sender uses them, and what a receiver accepts.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { type TestContext, test } from 'node:test'
import { kib, mib } from '@myelin/base'
import type { SessionEnvironment } from '@myelin/session'
import { streamFlags } from '@myelin/wire'
import { Connection } from '../src/connection.ts'
import { largeRecordBytesMax, recordBytesMax } from '../src/limits.ts'
import { acceptLargeRecords } from '../src/messages/large-records.ts'
import { SendWindow } from '../src/messages/send-window.ts'
import { RecordSealer } from '../src/records/record-cipher.ts'
import { connect, party, until } from './pair.ts'
import { rogueSession } from './rogue.ts'
import { endOf, message, stream } from './rogue-frames.ts'

/** Returns the lengths of the records that each of some messages of 1 MiB has taken on a fast link. */
async function recordsOf(t: TestContext, options: Partial<SessionEnvironment> = {}, count = 12) {
  t.mock.getter(SendWindow.prototype, 'bytes', () => 4 * mib)
  const [alice, bob] = [party(options), party()]
  const { near } = await connect(alice, bob)
  t.after(() => near.close())
  const seals = t.mock.method(RecordSealer.prototype, 'seal').mock
  const lengths: number[][] = []
  for (let sent = 0; sent < count; sent += 1) {
    const payload = randomBytes(mib)
    seals.resetCalls()
    near.post('data', payload)
    await until(() => bob.messages.length > sent)
    assert.ok(payload.equals(bob.messages[sent]?.payload as Uint8Array))
    lengths.push(seals.calls.map((call) => call.arguments[0].length).filter((one) => one > kib))
  }
  return lengths
}

const isOrdinary = (length: number) => length <= recordBytesMax

test('after the first large message, one of 1 MiB can take five records instead of seventeen', async (t) => {
  const [first = [], ...later] = await recordsOf(t)
  assert.ok(first.length >= 17 && first.every(isOrdinary))
  assert.equal(Math.min(...later.map(({ length }) => length)), 5)
  assert.ok(later.flat().every((length) => length <= largeRecordBytesMax))
})

test('large records go on across key updates', async (t) => {
  const lengths = await recordsOf(t, { rekey: { messages: 1000, bytes: 100 * kib, ms: 60_000 } })
  assert.ok(!lengths.flat().every(isOrdinary))
})

const ordinary: Readonly<Record<string, Partial<SessionEnvironment>>> = {
  'that is set to short records': { recordBytes: 32 * kib },
}
for (const [which, options] of Object.entries(ordinary))
  test(`a sender ${which} uses no large record`, async (t) => {
    assert.ok((await recordsOf(t, options)).flat().every(isOrdinary))
  })

test('a large record without an invitation ends the session', async () => {
  const [eve, bob] = [party(), party()]
  const rogue = await rogueSession(eve, bob)
  rogue.send(message(0, 1, 1, new Uint8Array(recordBytesMax)))
  assert.equal(await endOf(bob, rogue), 'SESSION_PROTOCOL')
  assert.equal(bob.messages.length, 0)
})

test('a chunk of a stream does not keep a large record in memory', async (t) => {
  const { beginRecords } = Connection.prototype
  t.mock.method(Connection.prototype, 'beginRecords', function (this: Connection, buffers: never) {
    beginRecords.call(this, buffers)
    this.readLargeRecords()
  })
  const bob = party()
  const rogue = await rogueSession(party(), bob)
  t.after(() => rogue.stream.destroy())
  rogue.send(stream(streamFlags.open, 0, new Uint8Array(32 * kib)), new Uint8Array(200 * kib))
  await until(() => bob.streams.length === 1)
  const chunk = await bob.streams[0]?.[Symbol.asyncIterator]().next()
  assert.equal(chunk?.value.buffer.byteLength, 32 * kib)
})

test('an invitation counts neither on a padded path nor with the suites none and own', () => {
  const accepts = (isPadded: boolean, suite: 'aes-256-gcm' | 'none' | 'own') => {
    const connection = { stream: { transport: 'tcp', isPadded } } as unknown as Connection
    acceptLargeRecords(connection, suite)
    return connection.writesLargeRecords
  }
  assert.deepEqual(
    [
      accepts(false, 'aes-256-gcm'),
      accepts(true, 'aes-256-gcm'),
      accepts(false, 'none'),
      accepts(false, 'own'),
    ],
    [true, false, false, false],
  )
})
