// What a mail waits for, how much work it takes, and what a power failure leaves of it.

import assert from 'node:assert/strict'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { test } from 'node:test'
import type { MailOptions } from '@myelin/mail'
import { Database } from '@myelin/storage'
import { sceneOf, turns, writingSceneOf } from './mail-scene.ts'

test('a single written mail leaves during its sync, and its sender waits for that sync', async (t) => {
  const { disk, send, inbox } = await writingSceneOf(t)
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
  const { disk, send } = await writingSceneOf(t)
  disk.held = turns().then(() => Promise.reject(new Error('the disk is worn out')))
  await assert.rejects(send(3), /worn out/)
})

const waiting: Readonly<Record<string, readonly MailOptions[]>> = {
  'a mail with a key leaves': [{ idempotencyKey: 'order' }],
  'two mails after a single one leave': [{}, {}],
}
for (const [subject, mails] of Object.entries(waiting))
  test(`${subject} only after the sync`, async (t) => {
    const { disk, send, inbox } = await writingSceneOf(t)
    disk.held = turns()
    const during = disk.held.then(inbox)
    await Promise.all(mails.map((options) => send(3, options)))
    assert.deepEqual(await during, [1, 2])
  })

for (const hasArrived of [true, false])
  for (const isEmpty of [true, false]) {
    const state = `${hasArrived ? 'has' : 'has not'} arrived, with ${isEmpty ? 'no' : 'one'} mail before it`
    test(`mail goes on after a power failure takes a mail that ${state}`, async (t) => {
      const { send, inbox, files, restart, alice } = await writingSceneOf(t)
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
  const { send, restart } = await writingSceneOf(t)
  await restart()
  assert.equal((await send(3))?.sequence, 3)
})

test('a single written mail costs its sender one sync, three changes and no query', async (t) => {
  const { disk, send } = await writingSceneOf(t)
  const changes = t.mock.method(Database.prototype, 'run').mock
  const queries = t.mock.method(Database.prototype, 'rows').mock
  disk.syncs = 0
  for (let i = 0; i < 10; i += 1) await send(i)
  assert.deepEqual([disk.syncs, changes.callCount(), queries.callCount()], [10, 30, 0])
})

test('the log begins again on a fast disk, and gets no early checkpoint on a slow one', async (t) => {
  const { path, disk, send, files, restart } = await writingSceneOf(t)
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
    const { path, send } = await writingSceneOf(t)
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
