// Short messages that queue as batches of frames, among all that cannot.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FrameBatch } from '../src/messages/frame-batch.ts'
import { Outbox } from '../src/messages/outbox.ts'
import { connect, party, until } from './pair.ts'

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
