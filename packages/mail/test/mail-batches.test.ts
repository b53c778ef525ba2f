// Mails that are sent together: what they wait for, what they cost, and what a power failure leaves.

import assert from 'node:assert/strict'
import { DatabaseSync } from 'node:sqlite'
import { type TestContext, test } from 'node:test'
import { AgentKeys } from '@myelin/identity'
import { Database } from '@myelin/storage'
import { countMail } from '../src/store/mail-count.ts'
import { sceneOf, turns, writingSceneOf } from './mail-scene.ts'

const numbers = (from: number, count: number) => Array.from({ length: count }, (_, i) => from + i)

/** Alice has sent the mails 3 to 8 together, so she has reserved eight numbers. */
async function batchScene(t: TestContext) {
  const scene = await sceneOf(t)
  const sendAll = (bytes: readonly number[]) => Promise.all(bytes.map((byte) => scene.send(byte)))
  await sendAll(numbers(3, 6))
  /** Returns what has arrived, and whether a sender was told, before the next sync ends. */
  const duringSync = async (bytes: readonly number[]) => {
    const held = Promise.withResolvers<void>()
    scene.disk.held = held.promise
    let isTold = false
    const sending = bytes.map((byte) => scene.send(byte).then(() => (isTold = true)))
    await turns()
    const during = { arrived: scene.inbox().slice(8), isTold }
    held.resolve()
    await Promise.all(sending)
    assert.deepEqual(scene.inbox().slice(8), bytes)
    return during
  }
  return { ...scene, sendAll, duringSync }
}

test('a batch that follows an awaited one leaves during its sync, and waits for that sync', async (t) => {
  const { duringSync } = await batchScene(t)
  assert.deepEqual(await duringSync(numbers(9, 8)), { arrived: numbers(9, 8), isTold: false })
})

test('a batch with more mails than numbers are reserved leaves after its sync', async (t) => {
  const { duringSync } = await batchScene(t)
  assert.deepEqual(await duringSync(numbers(9, 9)), { arrived: [], isTold: false })
})

test('of mails that need several batches, only the first batch leaves during the sync', async (t) => {
  const { duringSync, alice } = await batchScene(t)
  // The head of a batch has 107 bytes, and each of these mails 51.
  alice().way.batchBytesMax = 107 + 3 * 51
  assert.deepEqual((await duringSync(numbers(9, 8))).arrived, [9, 10, 11])
})

for (const hasArrived of [true, false])
  for (const isEmpty of [true, false]) {
    const state = `${hasArrived ? 'has' : 'has not'} arrived, with ${isEmpty ? 'no' : 'some'} mail before it`
    test(`mail goes on after a power failure takes a batch that ${state}`, async (t) => {
      const { send, sendAll, inbox, files, restart, alice } = await batchScene(t)
      if (isEmpty) await alice().store.settled()
      const synced = files()
      const lost = hasArrived ? numbers(9, 8) : []
      await sendAll(lost)
      await restart(synced)
      assert.equal((await send(99))?.sequence, 17)
      assert.deepEqual(inbox(), [...numbers(1, 8), ...lost, 99])
      assert.deepEqual(alice().mailbox.stats.outbox, [])
    })
  }

test('after a crash, the outbox counts no mail for reserved numbers', async (t) => {
  const { path, files, restart, alice } = await batchScene(t)
  await restart(files())
  for (let start = 0; start < 2; start += 1) {
    assert.equal(alice().mailbox.stats.outbox[0]?.messages, 6)
    assert.equal(countMail(path).outbox, 6)
    await restart()
  }
})

test('the empty note of a released version reserves one number', async (t) => {
  const { path, send, inbox, files, restart, alice } = await writingSceneOf(t)
  const synced = files()
  await restart(synced, () => {
    using file = new DatabaseSync(path)
    assert.equal(
      file.prepare("UPDATE note SET value = '', checksum = NULL WHERE key LIKE 'reserved/%'").run()
        .changes,
      1,
    )
  })
  assert.equal((await send(4))?.sequence, 4)
  assert.deepEqual([inbox(), alice().mailbox.stats.outbox], [[1, 2, 4], []])
})

test('a mailbox that closes gives all reserved numbers back', async (t) => {
  const { send, restart } = await batchScene(t)
  await restart()
  assert.equal((await send(9))?.sequence, 9)
})

test('no mail overtakes one of its batch for which the recipient had no room', async (t) => {
  const { world, alice, send, inbox } = await sceneOf(t)
  const verdicts = ['none', 'full'] as const
  let judged = 0
  Object.defineProperty(world, 'verdict', { get: () => verdicts[judged++] ?? 'none' })
  const told: number[] = []
  const sending = numbers(3, 3).map((byte) => send(byte).then(() => told.push(byte)))
  await turns()
  assert.deepEqual([told, world.bob.store.notes('held/').size], [[3], 0])
  alice().way.isOpen = true
  await Promise.all(sending)
  assert.deepEqual(inbox(), numbers(1, 5))
})

test('a hundred mails cost their sender one sync, four changes and no query', async (t) => {
  const { disk, sendAll } = await batchScene(t)
  await sendAll(numbers(0, 100))
  const changes = t.mock.method(Database.prototype, 'run').mock
  const queries = t.mock.method(Database.prototype, 'rows').mock
  disk.syncs = 0
  for (let i = 0; i < 10; i += 1) await sendAll(numbers(0, 100))
  assert.deepEqual([disk.syncs, changes.callCount(), queries.callCount()], [10, 40, 0])
})

test('a recipient signs once for a batch, during its sync, and answers after it', async (t) => {
  const { world, disk, alice } = await sceneOf(t)
  await alice().store.settled()
  world.way(world.bob, alice())
  const signed = t.mock.method(AgentKeys.prototype, 'sign').mock
  const held = Promise.withResolvers<void>()
  disk.held = held.promise
  disk.syncs = 0
  let told = 0
  const sending = numbers(0, 100).map((byte) =>
    world.bob.mailbox.send(alice().keys.agent, 'data', Uint8Array.of(byte), {}).then(() => told++),
  )
  await turns()
  assert.deepEqual([disk.syncs, signed.callCount(), told], [1, 1, 0])
  held.resolve()
  await Promise.all(sending)
  assert.deepEqual([disk.syncs, signed.callCount(), told], [1, 1, 100])
})

test('receipts that were signed during a failing sync never leave', async (t) => {
  const { world, disk, alice } = await sceneOf(t)
  await alice().store.settled()
  world.way(world.bob, alice())
  const held = Promise.withResolvers<void>()
  disk.held = held.promise
  let isTold = false
  const payload = Uint8Array.of(1)
  void world.bob.mailbox.send(alice().keys.agent, 'data', payload, {}).then(() => (isTold = true))
  await turns()
  held.reject(new Error('the disk is worn out'))
  await turns()
  assert.deepEqual([isTold, world.bob.mailbox.stats.outbox[0]?.messages], [false, 1])
})

const outcomeOf = (sending: Promise<unknown>) =>
  sending.then(
    () => 'stored',
    (error) => error.code ?? error.name,
  )

test('mails of a batch that cannot leave are given up during its sync', async (t) => {
  const { world, send, inbox, alice } = await batchScene(t)
  alice().way.batchBytesMax = 1000
  const large = () => alice().mailbox.send(world.bob.keys.agent, 'data', new Uint8Array(2000), {})
  const sending = [large(), large(), send(9, { ttlMs: 1 }), send(10, { ttlMs: 1 }), send(11)]
  const nowMs = world.clock.wallMs()
  t.mock.method(world.clock, 'wallMs', () => nowMs + 2)
  const [failed, expired] = ['FABRIC_MAIL_FAILED', 'FABRIC_DELIVERY_TIMEOUT']
  assert.deepEqual(await Promise.all(sending.map(outcomeOf)), [
    failed,
    failed,
    expired,
    expired,
    'stored',
  ])
  await turns()
  const { outbox, deadLetters } = alice().mailbox.stats
  assert.deepEqual([inbox().slice(8), outbox, deadLetters], [[11], [], 4])
})

for (const aborted of [9, 10, 12])
  test(`mail ${aborted} of a batch leaves the outbox if it is aborted during the sync`, async (t) => {
    const { disk, send, alice } = await batchScene(t)
    const [held, stop] = [Promise.withResolvers<void>(), new AbortController()]
    disk.held = held.promise
    const sending = numbers(9, 4).map((byte) =>
      outcomeOf(send(byte, { signal: byte === aborted ? stop.signal : undefined })),
    )
    await turns()
    stop.abort()
    held.resolve()
    assert.equal((await Promise.all(sending)).filter((one) => one === 'stored').length, 3)
    await turns()
    const { outbox, deadLetters } = alice().mailbox.stats
    assert.deepEqual([outbox, deadLetters], [[], 1])
  })

test('empty mails are not counted in the outbox, however often their mail is given up', async (t) => {
  const { world, send, files, restart, alice } = await batchScene(t)
  await restart(files())
  alice().way.isOpen = false
  const twice = [1, 2].map(() => outcomeOf(send(9, { idempotencyKey: 'one', ttlMs: 1000 })))
  await turns()
  await world.clock.advance(1500)
  await Promise.all(twice)
  assert.equal(alice().mailbox.stats.outbox[0]?.messages, 6)
})
