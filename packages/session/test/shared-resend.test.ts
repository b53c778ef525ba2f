// What sessions that can move keep of the frames that they share, and that they can send it again.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { kib, mib } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { aeadEngine, aes256Gcm } from '@myelin/crypto'
import { acceptSession, defaultAbilities, dialSession, type Session } from '@myelin/session'
import { VirtualClock } from '@myelin/testkit'
import { type ByteStream, tcp } from '@myelin/transport'
import * as fc from 'fast-check'
import { SharedBatch } from '../src/bulk.ts'
import { acknowledgeMs } from '../src/limits.ts'
import { FrameBatch } from '../src/messages/frame-batch.ts'
import { Frames } from '../src/messages/frames.ts'
import { type SchedulerParts, SendScheduler } from '../src/messages/send-scheduler.ts'
import { RecordSealer } from '../src/records/record-cipher.ts'
import { ownScheme } from '../src/records/record-schemes.ts'
import { RepeatableRecord } from '../src/records/repeatable-record.ts'
import { RoamingStream } from '../src/roaming/roaming-stream.ts'
import { SentBytes } from '../src/roaming/sent-bytes.ts'
import { type Party, party, until } from './pair.ts'
import { travellers } from './travellers.ts'

const skip = aeadEngine() !== 'openssl' && 'this process cannot call OpenSSL directly'
const stoppedClock = { ...systemClock, monotonicMs: () => 0 }
/** So many payloads of 1 KiB fill a record. */
const perRecord = 63

/** Sends through shared batches from one memory, as a program may, and returns the payloads. */
function publish(sessions: readonly Session[], count: number): Uint8Array[] {
  const open = () => SharedBatch.open('data', sessions, stoppedClock) as SharedBatch
  const sent = Array.from({ length: count }, () => new Uint8Array(randomBytes(kib)))
  const memory = new Uint8Array(kib)
  let batch = open()
  const add = () => batch.add(memory.subarray(0, 1), memory.subarray(1))
  for (const payload of sent) {
    memory.set(payload)
    if (add()) continue
    batch = open()
    assert.ok(add())
  }
  batch.end()
  return sent
}

async function assertArrival({ messages }: Party, sent: readonly Uint8Array[]): Promise<void> {
  await until(() => messages.length >= sent.length)
  const wrong = messages.findIndex(
    ({ id, payload }, i) => id !== i || Buffer.compare(payload, sent[i] as Uint8Array) !== 0,
  )
  assert.deepEqual([wrong, messages.length], [-1, sent.length])
}

for (const [name, settings] of Object.entries({
  'one key': {},
  'a new key after 200 messages': { rekey: { messages: 200, bytes: 2 ** 30, ms: 1e9 } },
}))
  test(`shared frames survive connections that die at any byte, with ${name}`, {
    skip,
  }, async (t) => {
    const repeats = t.mock.method(RepeatableRecord.prototype, 'repeat').mock
    const survives = async (cuts: readonly number[]) => {
      const [moving, staying] = [await travellers({ settings }), await travellers({ settings })]
      const sessions = [moving.near, staying.near]
      const sent: Uint8Array[] = []
      for (const cut of cuts) {
        moving.path().left.toBob = cut
        // The other session acknowledges its part, and the later batch takes what memory is free.
        for (const count of [300, 200]) {
          sent.push(...publish(sessions, count))
          await assertArrival(staying.bob, sent)
        }
        await until(() => moving.path().left.toBob === 0)
        moving.leave()
        sent.push(...publish(sessions, perRecord))
        await assertArrival(moving.bob, sent)
      }
      assert.equal(moving.paths.length, cuts.length + 1)
      await Promise.all(sessions.map((session) => session.close()))
    }
    const cuts = fc.array(fc.nat(190_000), { minLength: 1, maxLength: 2 })
    await fc.assert(fc.property(cuts, survives), { numRuns: 5 })
    assert.ok(repeats.callCount() > 0 && repeats.calls.every(({ result }) => result !== undefined))
  })

test('a session that has rested with unacknowledged shared frames still has them', {
  skip,
}, async (t) => {
  t.mock.method(RoamingStream.prototype, 'acknowledged', () => {})
  const { clock, bob, near } = await travellers()
  t.after(() => near.close())
  const repeats = t.mock.method(RepeatableRecord.prototype, 'repeat').mock
  await assertArrival(bob, publish([near], perRecord))
  for (let seconds = 0; !near.isResting; seconds += 1) {
    assert.ok(seconds < 3_600, 'the session does not come to rest')
    await clock.advance(1_000)
  }
  assert.deepEqual(
    repeats.calls.map(({ result }) => result !== undefined),
    [true],
  )
})

test('a nonce gives no second ciphertext if the plaintext or the key has changed', () => {
  for (const change of ['nothing', 'plaintext', 'key'] as const) {
    using sealer = new RecordSealer('aes-256-gcm', randomBytes(32))
    const plaintext = new Uint8Array(randomBytes(60_000))
    const buffers = { count: 1, continues: false }
    const source = { length: plaintext.length, buffers, read: () => plaintext, release() {} }
    const before = sealer.seal(plaintext.subarray(0, 9), false)
    const record = sealer.seal(plaintext, false)
    const sent = new SentBytes()
    sent.add(before)
    sent.add(new RepeatableRecord(record, sealer, source))
    if (change === 'plaintext') plaintext[7] = (plaintext[7] as number) ^ 1
    if (change === 'key') sealer.update()
    const { records } = sealer
    sent.keepCiphertext()
    assert.equal(sealer.records, records)
    const isKept = change === 'nothing'
    const positions = [0, before.length, sent.end - 1, sent.end]
    assert.deepEqual(
      positions.map((position) => sent.has(position)),
      [isKept, isKept, isKept, true],
    )
    if (isKept) assert.ok(Buffer.concat(sent.from(before.length)).equals(record))
  }
})

test('the records of a cipher of the program are kept as they were sent', { skip }, async (t) => {
  const schemes = [ownScheme({ ...aes256Gcm, name: 'mine' })]
  const suites = ['own'] as const
  const abilities = { ...defaultAbilities, extensions: ['roaming'], suites, schemes } as const
  const { bob, near, path, leave } = await travellers({ settings: { abilities } })
  t.after(() => near.close())
  assert.equal(near.agreement.suite, 'own')
  const again = t.mock.method(RecordSealer.prototype, 'sealAgain').mock
  path().left.toBob = 0
  const sent = publish([near], perRecord)
  leave()
  await assertArrival(bob, sent)
  assert.equal(again.callCount(), 0)
})

/** Sessions that can move, over TCP. With a fixed window and time, the counts do not depend on the machine. */
async function subscribers(t: TestContext, count: number) {
  const abilities = { ...defaultAbilities, extensions: ['roaming'] } as const
  const clock = new VirtualClock()
  const options = { abilities, clock, dataWindowBytes: mib / 4 }
  const [sender, receivers] = [party(options), Array.from({ length: count }, () => party(options))]
  const sessions: Session[] = []
  for (const { environment, handlers, keys } of receivers) {
    const accept = (far: ByteStream) =>
      void acceptSession(far, environment, { handlers, isRoaming: true })
    await using listener = await tcp().listen('/ip4/127.0.0.1/tcp/0', accept)
    const redial = () => tcp().dial(listener.addresses[0] as string)
    const terms = { handlers: sender.handlers, expected: keys.agent, redial }
    sessions.push(await dialSession(await redial(), sender.environment, terms))
  }
  t.after(() => Promise.all(sessions.map((session) => session.close())))
  return { clock, receivers, sessions }
}

test('subscribers share the memory of what waits and of what may be sent again', {
  skip,
}, async (t) => {
  const { clock, receivers, sessions } = await subscribers(t, 4)
  const kept = t.mock.method(SentBytes.prototype, 'add').mock
  const seals = t.mock.method(RecordSealer.prototype, 'seal').mock
  const copies = t.mock.method(FrameBatch.prototype, 'addFrames').mock
  const holds = t.mock.method(Frames.prototype, 'hold').mock
  const releases = t.mock.method(Frames.prototype, 'release').mock
  const records = 12
  const sent = publish(sessions, records * perRecord)
  for (const receiver of receivers) await assertArrival(receiver, sent)

  const full = seals.calls.filter(({ arguments: [plaintext] }) => plaintext.length > 48 * kib)
  assert.ok(full.length >= (4 * records) / 2, `${full.length} full records`)
  const repeatable = kept.calls.filter(({ arguments: [one] }) => one instanceof RepeatableRecord)
  assert.equal(repeatable.length, full.length)
  const sealedInto = new Set(full.map(({ result }) => result?.buffer)).size
  assert.ok(sealedInto <= 6, `encrypted into ${sealedInto} buffers`)
  assert.equal(copies.callCount(), 0)
  assert.equal(new Set(holds.calls.map((call) => call.this)).size, records)
  // Each memory returns to its pool once, after the last acknowledgement.
  await clock.advance(acknowledgeMs)
  await until(() => releases.callCount() === holds.callCount() + records)
})

test('short batches that wait are copied into one memory', async (t) => {
  const { bob, near, path, leave } = await travellers({ settings: { dataWindowBytes: 32 * kib } })
  t.after(() => near.close())
  path().left.toBob = 0
  const sent = publish([near], 40)
  const batches = t.mock.method(FrameBatch, 'empty').mock
  const shared = t.mock.method(FrameBatch, 'sharing').mock
  for (let i = 0; i < 40; i += 1) sent.push(...publish([near], 1))
  const counts = [batches.callCount(), shared.callCount()]
  leave()
  await assertArrival(bob, sent)
  assert.deepEqual(counts, [1, 0])
})

test('a record is not overwritten while a socket still has to write it', { skip }, async (t) => {
  const { receivers, sessions } = await subscribers(t, 2)
  // A corked socket keeps its chunks, as a full one does.
  const held = new Set<Socket>()
  const { mock } = t.mock.method(Socket.prototype, 'uncork', function (this: Socket) {
    held.add(this)
  })
  const sent = publish(sessions, 3 * perRecord)
  mock.restore()
  assert.equal(held.size, 2)
  for (const socket of held) while (socket.writableCorked > 0) socket.uncork()
  for (const receiver of receivers) await assertArrival(receiver, sent)
})

test('a record that ends for queued publications does not cost them their turn', (t) => {
  const frames = new Frames()
  const batch = FrameBatch.sharing(frames, { typeId: 64, id: 0, timestamp: 0 })
  const order: string[] = []
  t.mock.method(batch, 'moveTo', () => order.push('publications'))
  const writer = {
    roomBytes: mib,
    offset: 0,
    hasOnlySource: true,
    endRecord: () => {
      writer.hasOnlySource = true
    },
    commit() {},
  }
  const writeStream = () => {
    writer.hasOnlySource = false
    return order.push('stream') > 0
  }
  const scheduler = new SendScheduler({
    writer,
    outbox: { peek: (isUrgent: boolean) => (isUrgent ? undefined : batch), advanceBatch() {} },
    streams: { hasLanes: false, sendOne: writeStream },
    window: { admits: () => true, pieceBytes: mib },
  } as unknown as SchedulerParts)
  while (order.length < 20) assert.ok(scheduler.sendOne())
  assert.deepEqual(
    order.filter((one, i) => one === order[i - 1]),
    [],
  )
})

test('records that begin and end within shared frames count with all their buffers', () => {
  using sealer = new RecordSealer('aes-256-gcm', randomBytes(32))
  const plaintext = new Uint8Array(50_000)
  const buffers = { count: 2, continues: true }
  const source = { length: plaintext.length, buffers, read: () => plaintext, release() {} }
  const keptOf = (isRun: boolean): number => {
    const sent = new SentBytes()
    const starts = Array.from({ length: 300 }, () => {
      if (!isRun) sent.add(new Uint8Array(1))
      const start = sent.end
      sent.add(new RepeatableRecord(sealer.seal(plaintext, false), sealer, source))
      return start
    })
    return starts.filter((start) => sent.has(start)).length
  }
  // 16 MiB are 256 buffers of 64 KiB, less what each entry adds.
  assert.ok(keptOf(true) > 250 && keptOf(true) <= 256)
  assert.ok(keptOf(false) > 124 && keptOf(false) <= 128)
})
