// What a mail waits for, how much work it takes, and what a power failure leaves of it.

import assert from 'node:assert/strict'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { systemRandom } from '@myelin/base/system'
import type { MailOptions } from '@myelin/fabric'
import { MailWorld } from '@myelin/fixtures/mail/mail-world'
import { Database } from '@myelin/storage'
import { MailDatabase } from '../src/mail-database.ts'

const all = { messagesMax: 1000, bytesMax: 2 ** 20 }

/** A disk whose syncs take `syncMs` by a clock of its own, and wait while `held` is set. */
function diskOf(t: TestContext) {
  const disk = { syncs: 0, syncMs: 5, held: undefined as Promise<void> | undefined }
  let nowMs = 0
  const sync = (): void => {
    disk.syncs += 1
    nowMs += disk.syncMs
  }
  t.mock.method(performance, 'now', () => nowMs)
  t.mock.method(fs, 'fdatasyncSync', sync)
  t.mock.method(fs, 'fdatasync', (_file: number, done: (error: Error | null) => void) => {
    sync()
    Promise.resolve(disk.held).then(() => done(null), done)
  })
  syncBuiltinESMExports()
  t.after(() => {
    t.mock.restoreAll()
    syncBuiltinESMExports()
  })
  return disk
}

/** Alice has a file, and has sent the mails 1 and 2 one after the other. */
async function sceneOf(t: TestContext, first: MailOptions = {}) {
  const folder = fs.mkdtempSync(join(tmpdir(), 'myelin-costs-'))
  const path = join(folder, 'mail.db')
  const disk = diskOf(t)
  const world = new MailWorld()
  const { bob } = world
  const start = () => {
    const store = MailDatabase.open(path, { random: systemRandom })
    const alice = world.resident({}, store, world.alice.keys)
    world.way(alice, bob, 'mix')
    return { ...alice, way: world.way(alice, bob) }
  }
  let alice = start()
  t.after(async () => {
    await alice.mailbox.close()
    fs.rmSync(folder, { recursive: true })
  })
  const send = (byte: number, options: MailOptions = {}) =>
    alice.mailbox.send(bob.keys.agent, 'data', Uint8Array.of(byte), options)
  for (const byte of [1, 2]) await send(byte, first)
  return {
    path,
    disk,
    send,
    alice: () => alice,
    inbox: () => bob.store.history(0, all).map(({ payload }) => payload[0]),
    files: () => new Map([path, `${path}-wal`].map((name) => [name, fs.readFileSync(name)])),
    /** With `files`, everything after they were read is lost. */
    async restart(files: ReadonlyMap<string, Uint8Array> = new Map()): Promise<void> {
      const { epoch } = alice.store
      await alice.mailbox.close()
      for (const [name, bytes] of files) fs.writeFileSync(name, bytes)
      alice = start()
      assert.deepEqual(alice.store.epoch, epoch)
    },
  }
}

async function turns(): Promise<void> {
  for (let i = 0; i < 10; i += 1) await turn()
}

test('a single mail leaves during its sync, and its sender waits for that sync', async (t) => {
  const { disk, send, inbox } = await sceneOf(t)
  const held = Promise.withResolvers<void>()
  disk.held = held.promise
  let isTold = false
  const sending = send(3).then(() => {
    isTold = true
  })
  await turns()
  const during = [inbox(), isTold]
  held.resolve()
  await sending
  assert.deepEqual(during, [[1, 2, 3], false])
})

test('its sender learns that this sync has failed', async (t) => {
  const { disk, send } = await sceneOf(t)
  disk.held = turns().then(() => Promise.reject(new Error('the disk is worn out')))
  await assert.rejects(send(3), /worn out/)
})

const waiting: Readonly<Record<string, readonly MailOptions[]>> = {
  'a mail with a key leaves': [{ idempotencyKey: 'order' }],
  'two mails of one turn leave': [{}, {}],
}
for (const [subject, mails] of Object.entries(waiting))
  test(`${subject} only after the sync`, async (t) => {
    const { disk, send, inbox } = await sceneOf(t)
    disk.held = turns()
    const during = disk.held.then(inbox)
    await Promise.all(mails.map((options) => send(3, options)))
    assert.deepEqual(await during, [1, 2])
  })

for (const hasArrived of [true, false])
  for (const isEmpty of [true, false]) {
    const state = `${hasArrived ? 'has' : 'has not'} arrived, with ${isEmpty ? 'no' : 'one'} mail before it`
    test(`mail goes on after a power failure takes a mail that ${state}`, async (t) => {
      const { send, inbox, files, restart, alice } = await sceneOf(t)
      if (isEmpty) await alice().store.settled()
      const synced = files()
      if (hasArrived) await send(3)
      await restart(synced)
      assert.equal((await send(4))?.sequence, 4)
      assert.deepEqual(inbox(), hasArrived ? [1, 2, 3, 4] : [1, 2, 4])
      assert.deepEqual(alice().mailbox.stats.outbox, [])
    })
  }

test('a crash adds no direct mail to mail that hides its sender', async (t) => {
  const { send, files, restart, alice } = await sceneOf(t, { path: 'mix' })
  await restart(files())
  await send(3, { path: 'mix' })
  assert.deepEqual(alice().way.carried, [])
})

test('a mailbox that closes skips no number', async (t) => {
  const { send, restart } = await sceneOf(t)
  await restart()
  assert.equal((await send(3))?.sequence, 3)
})

test('a single mail costs its sender one sync, three changes and no query', async (t) => {
  const { disk, send } = await sceneOf(t)
  const changes = t.mock.method(Database.prototype, 'run').mock
  const queries = t.mock.method(Database.prototype, 'rows').mock
  disk.syncs = 0
  for (let i = 0; i < 10; i += 1) await send(i)
  assert.deepEqual([disk.syncs, changes.callCount(), queries.callCount()], [10, 30, 0])
})

test('the log begins again on a fast disk, and gets no early checkpoint on a slow one', async (t) => {
  const { path, disk, send, files, restart } = await sceneOf(t)
  const mebibytesAfter = async (syncMs: number): Promise<number> => {
    disk.syncMs = syncMs
    for (let i = 0; i < 300; i += 1) await send(i)
    return fs.statSync(`${path}-wal`).size / 2 ** 20
  }
  assert.ok((await mebibytesAfter(0.1)) < 3)
  await restart(files())
  assert.equal((await send(0))?.sequence, 304)
  assert.ok((await mebibytesAfter(5)) > 4)
})

const isOnExt4 = fs.statfsSync(tmpdir()).type === 0xef53
const removals: Readonly<Record<string, (path: string) => void>> = {
  'a deleted file': (path) => fs.rmSync(path),
  'a replaced log': (path) => {
    fs.copyFileSync(`${path}-wal`, `${path}-copy`)
    fs.renameSync(`${path}-copy`, `${path}-wal`)
  },
}
for (const [what, remove] of Object.entries(removals))
  test(`syncs in a quiet folder leave the times of the log alone, and notice ${what}`, async (t) => {
    const { path, send } = await sceneOf(t)
    for (let i = 0; i < 40; i += 1) await send(i)
    const looks = t.mock.method(fs, 'fstatSync').mock
    syncBuiltinESMExports()
    for (let i = 0; i < 10; i += 1) await send(i)
    // The log may have grown once.
    if (isOnExt4) assert.ok(looks.callCount() <= 1, `${looks.callCount()} looks`)
    // The mocked clock is ahead of the kernel, whose file times move only every few ms.
    await new Promise((go) => setTimeout(go, 20))
    remove(path)
    await assert.rejects(send(0), /deleted, moved or replaced/)
  })
