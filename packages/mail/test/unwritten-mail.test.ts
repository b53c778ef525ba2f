// A single mail whose sender waits for the recipient: when it is written, and what a crash leaves.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import type { MailOptions } from '@myelin/mail'
import { Database } from '@myelin/storage'
import { lazyNumbersReserved } from '../src/store/lane-rows.ts'
import { countMail } from '../src/store/mail-count.ts'
import { unwrittenMsMax } from '../src/store/stored-outbox.ts'
import { sceneOf, turns } from './mail-scene.ts'

/** No receipt is late until the test says so. */
async function lazyScene(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const scene = await sceneOf(t)
  await scene.alice().store.settled()
  /** Bob's receipts wait until the result is called. */
  const holdReceipts = () => {
    const held = Promise.withResolvers<void>()
    t.mock.method(scene.world.bob.store, 'settled', () => held.promise)
    return held.resolve
  }
  /** What a process that is killed now leaves in the outbox. */
  const written = () => countMail(scene.path).outbox
  return { ...scene, holdReceipts, written }
}

test('single mails cost their sender one sync for each 64, and the others no change', async (t) => {
  const { disk, send, inbox } = await lazyScene(t)
  const changes = t.mock.method(Database.prototype, 'run').mock
  disk.syncs = 0
  for (let i = 0; i < 10; i += 1) await send(i)
  assert.deepEqual([disk.syncs, changes.callCount()], [0, 0])
  for (let i = 10; i < 3 * lazyNumbersReserved; i += 1) await send(i)
  assert.deepEqual([disk.syncs, inbox().length], [3, 2 + 3 * lazyNumbersReserved])
})

test('a mail is written when its receipt is late, and removed when that arrives', async (t) => {
  const { send, holdReceipts, written, alice } = await lazyScene(t)
  const release = holdReceipts()
  const sending = send(3)
  await turns()
  assert.equal(written(), 0)
  t.mock.timers.tick(unwrittenMsMax)
  await turns()
  assert.equal(written(), 1)
  release()
  await sending
  await alice().store.settled()
  assert.equal(written(), 0)
})

const writtenAtOnce: Readonly<Record<string, MailOptions>> = {
  'a key': { idempotencyKey: 'order' },
  'the receipt none': { receipt: 'none' },
  'the receipt sent': { receipt: 'sent' },
  'a path of its own': { path: 'mix' },
}
for (const [what, options] of Object.entries(writtenAtOnce))
  test(`a mail with ${what} is written at once`, async (t) => {
    const { send, holdReceipts, written } = await lazyScene(t)
    holdReceipts()
    send(3, options).catch(() => {})
    await turns()
    assert.equal(written(), 1)
  })

test('a mail that no session takes is written at once', async (t) => {
  const { send, written, alice, holdReceipts } = await lazyScene(t)
  holdReceipts()
  alice().way.isOpen = false
  send(3).catch(() => {})
  await turns()
  assert.equal(written(), 1)
})

test('a mail is written with any other change of the store, which may rely on it', async (t) => {
  const { send, holdReceipts, written, alice } = await lazyScene(t)
  holdReceipts()
  send(3).catch(() => {})
  await turns()
  alice().store.note('answered', 'yes')
  await turns()
  assert.equal(written(), 1)
})

test('a mail does not leave before an earlier change of the store is durable', async (t) => {
  const { send, disk, inbox, alice } = await lazyScene(t)
  alice().store.note('state', 'new')
  disk.held = turns()
  const during = disk.held.then(inbox)
  await send(3)
  assert.deepEqual(await during, [1, 2])
})

test('nor does it leave before a later change of its turn is', async (t) => {
  const { send, disk, inbox, alice } = await lazyScene(t)
  disk.held = turns()
  const during = disk.held.then(inbox)
  const sending = send(3)
  alice().store.note('answered', 'yes')
  await sending
  assert.deepEqual(await during, [1, 2])
})

test('a second mail leaves only when the one in flight is durable', async (t) => {
  const { send, disk, inbox, holdReceipts } = await lazyScene(t)
  const release = holdReceipts()
  const first = send(3)
  await turns()
  disk.held = turns()
  const second = send(4)
  const during = await disk.held.then(inbox)
  release()
  await Promise.all([first, second])
  assert.deepEqual(
    [during, inbox()],
    [
      [1, 2, 3],
      [1, 2, 3, 4],
    ],
  )
})

for (const mishap of ['lost', 'unanswered'] as const)
  for (const isLate of [false, true])
    test(`a mail that is ${mishap} arrives once, ${isLate ? 'after' : 'before'} it is written`, async (t) => {
      const { send, inbox, alice } = await lazyScene(t)
      alice().way.mishaps.push(mishap)
      const sending = send(3)
      await turns()
      if (isLate) t.mock.timers.tick(unwrittenMsMax)
      alice().way.isOpen = true
      await sending
      assert.deepEqual([inbox(), alice().mailbox.stats.outbox], [[1, 2, 3], []])
    })

test('a refused mail becomes a dead letter with its payload', async (t) => {
  const { world, send, alice } = await lazyScene(t)
  world.verdict = 'payload-invalid'
  await assert.rejects(send(3), { code: 'FABRIC_MAIL_FAILED' })
  const letters = alice().mailbox.deadLetters()
  assert.deepEqual(
    [letters.map(({ mail }) => [...mail.payload]), alice().mailbox.stats.outbox],
    [[[3]], []],
  )
})

test('a mailbox that closes keeps the mail, and skips no number', async (t) => {
  const { send, inbox, restart, alice } = await lazyScene(t)
  await send(3)
  alice().way.mishaps.push('lost')
  send(4).catch(() => {})
  await turns()
  await restart()
  assert.equal((await send(5))?.sequence, 5)
  assert.deepEqual(inbox(), [1, 2, 3, 4, 5])
})

for (const count of [0, 1, lazyNumbersReserved - 1])
  test(`no number is used again after a power failure that follows ${count} unwritten mails`, async (t) => {
    const { send, inbox, files, restart } = await lazyScene(t)
    const synced = files()
    const bytes = Array.from({ length: count }, (_, i) => 3 + i)
    for (const byte of bytes) await send(byte)
    await restart(synced)
    await send(99)
    assert.deepEqual(inbox(), [1, 2, ...bytes, 99])
  })

test('a process that exits writes the mail', { tags: ['slow'] }, (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-exit-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'mail.db')
  const program = `
    import { systemRandom } from '@myelin/base/system'
    import { MailWorld } from '@myelin/fixtures/mail/mail-world'
    import { MailDatabase } from '../src/store/mail-database.ts'
    const world = new MailWorld()
    const alice = world.resident({}, MailDatabase.open(process.argv[1], { random: systemRandom }))
    world.way(alice, world.bob)
    const send = () => alice.mailbox.send(world.bob.keys.agent, 'data', Uint8Array.of(1), {})
    for (let i = 0; i < 3; i += 1) await send()
    await alice.store.settled()
    world.bob.store.settled = () => process.exit(7)
    await send()`
  const words = ['--conditions=@myelin/source', '--input-type=module', '-e', program, path]
  const { status } = spawnSync(process.execPath, words, { cwd: import.meta.dirname })
  assert.deepEqual([status, countMail(path).outbox], [7, 1])
})
