// Short messages that queue as batches of frames, among all that cannot.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { SharedBatch } from '../src/bulk.ts'
import { FrameBatch } from '../src/messages/frame-batch.ts'
import { Outbox } from '../src/messages/outbox.ts'
import { RecordOutput } from '../src/records/record-writer.ts'
import { connect, type Party, party, until } from './pair.ts'

const stoppedClock = { ...systemClock, monotonicMs: () => 0 }

const settings = {
  'the defaults': {},
  'a window that is smaller than a message': { dataWindowBytes: 2_048 },
  'short records': { recordBytes: 1_500 },
  'a new key after seven messages': { rekey: { messages: 7, bytes: 2 ** 30, ms: 1e9 } },
}

for (const [name, options] of Object.entries(settings))
  test(`queued messages arrive whole and in order with ${name}`, async (t) => {
    const receiver = party(options)
    const { near } = await connect(party(options), receiver)
    t.after(() => near.close())
    receiver.onMessage = (message) => message.kind === 'request' && message.reply(new Uint8Array())
    const lengths = [0, 1, 255, 256, 1_024, 4_096, 17, 4_097, 300, 2_000, 64]
    const memory = new Uint8Array(4_096)
    const sent: Uint8Array[] = []
    const answers = []
    for (let i = 0; i < 700; i += 1) {
      const payload = new Uint8Array(lengths[i % lengths.length] as number).fill(i)
      sent.push(payload)
      if (i % 37 === 0) answers.push(near.request('data', payload))
      else if (i % 5 === 0 || payload.length > memory.length) near.postMany('data', [payload])
      else near.post('data', memory.fill(i).subarray(0, payload.length))
    }
    await Promise.all(answers)
    await until(() => receiver.messages.length === sent.length)
    const wrong = receiver.messages.findIndex(
      ({ id, payload }, i) => id !== i || Buffer.compare(payload, sent[i] as Uint8Array) !== 0,
    )
    assert.deepEqual([wrong, near.stats.queuedBytes, near.stats.messagesSent], [-1, 0, 700])
    if ('rekey' in options) assert.equal(near.stats.rekeysSent, 100)
  })

test('a long queue takes no entry and no second copy for each short message', async (t) => {
  const receiver = party()
  const { near } = await connect(party(), receiver)
  t.after(() => near.close())
  const entries = t.mock.method(Outbox.prototype, 'push').mock
  const copies = t.mock.method(FrameBatch.prototype, 'moveTo').mock
  for (let i = 0; i < 2_000; i += 1) near.post('data', new Uint8Array(1_024))
  await until(() => receiver.messages.length === 2_000)
  assert.ok(entries.callCount() < 20, `${entries.callCount()} entries`)
  assert.ok(copies.callCount() < 200, `${copies.callCount()} copies`)
})

test('sessions of all kinds send a shared batch whole, and in order with their other messages', async (t) => {
  const receivers = Object.values(settings).map((options) => party(options))
  const pairs = Object.values(settings).map((options, i) =>
    connect(party(options), receivers[i] as Party),
  )
  const sessions = (await Promise.all(pairs)).map(({ near }) => near)
  t.after(() => Promise.all(sessions.map((session) => session.close())))
  const open = () => SharedBatch.open('data', sessions, systemClock) as SharedBatch
  const sent = Array.from({ length: 2_000 }, (_, i) => new Uint8Array(1 + (i % 60)).fill(i))
  let batch = open()
  for (const [i, bytes] of sent.entries()) {
    if (i % 300 !== 299) {
      assert.ok(batch.add(bytes.subarray(0, 1), bytes.subarray(1)))
      continue
    }
    for (const session of sessions) session.post('data', bytes)
    assert.equal(batch.add(bytes, new Uint8Array()), false)
    batch = open()
  }
  assert.equal(batch.add(new Uint8Array(), new Uint8Array(1_500)), false)
  batch.end()
  await until(() => receivers.every(({ messages }) => messages.length === sent.length))
  for (const { messages } of receivers)
    assert.equal(
      messages.findIndex(
        ({ id, payload }, i) => id !== i || Buffer.compare(payload, sent[i] as Uint8Array) !== 0,
      ),
      -1,
    )
  for (const { stats } of sessions)
    assert.deepEqual([stats.queuedBytes, stats.messagesSent], [0, 2_000])
  assert.equal(sessions.at(-1)?.stats.rekeysSent, Math.floor(2_000 / 7))
})

test('a session that closes sends its part of a shared batch first', async () => {
  const receiver = party()
  const { near } = await connect(party(), receiver)
  SharedBatch.open('data', [near], stoppedClock)?.add(new Uint8Array(1), new Uint8Array(1))
  await near.close()
  assert.equal(receiver.messages.length, 1)
})

test('a shared batch neither finds a record open nor is overtaken by a ping', async (t) => {
  const receiver = party()
  const { near } = await connect(party(), receiver)
  t.after(() => near.close())
  const { recordsSent } = near.stats
  near.post('data', new Uint8Array(1))
  const batch = SharedBatch.open('data', [near], stoppedClock)
  assert.equal(near.stats.recordsSent, recordsSent + 1)
  batch?.add(new Uint8Array(1), new Uint8Array(1))
  await near.ping()
  assert.equal(receiver.messages.length, 2)
})

test('a session whose transport throws ends, and the others get the shared batch', async (t) => {
  const receiver = party()
  const broken = (await connect(party(), party())).near
  const sound = (await connect(party(), receiver)).near
  t.after(() => sound.close())
  const batch = SharedBatch.open('data', [broken, sound], stoppedClock)
  batch?.add(new Uint8Array(1), new Uint8Array(1))
  t.mock.method(RecordOutput.prototype, 'write', () => assert.fail('planned'), { times: 1 })
  batch?.end()
  await until(() => receiver.messages.length === 1 && !broken.isOpen)
})
