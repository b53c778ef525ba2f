// Two mailboxes, of which one has a file on a disk that the test controls.

import assert from 'node:assert/strict'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { systemRandom } from '@myelin/base/system'
import { MailWorld } from '@myelin/fixtures/mail/mail-world'
import type { MailOptions } from '@myelin/mail'
import { MailDatabase } from '../src/store/mail-database.ts'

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

/**
 * Alice has a file, and has sent the mails 1 and 2 one after the other. Her later mails ask for the
 * same receipt as these.
 */
export async function sceneOf(t: TestContext, first: MailOptions = {}) {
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
  const send = async (byte: number, options: MailOptions = {}) => {
    const asked = { receipt: first.receipt, ...options }
    const receipt = await alice.mailbox.send(bob.keys.agent, 'data', Uint8Array.of(byte), asked)
    // Bob's receipt follows in the same turn.
    if (asked.receipt === 'sent') await new Promise((go) => process.nextTick(go))
    return receipt
  }
  for (const byte of [1, 2]) await send(byte, first)
  return {
    world,
    path,
    disk,
    send,
    alice: () => alice,
    inbox: () => bob.store.history(0, all).map(({ payload }) => payload[0]),
    files: () => new Map([path, `${path}-wal`].map((name) => [name, fs.readFileSync(name)])),
    /** With `files`, everything after they were read is lost. */
    async restart(files: ReadonlyMap<string, Uint8Array> = new Map(), edit?: () => void) {
      const { epoch } = alice.store
      await alice.mailbox.close()
      for (const [name, bytes] of files) fs.writeFileSync(name, bytes)
      edit?.()
      alice = start()
      assert.deepEqual(alice.store.epoch, epoch)
    },
  }
}

/** A sender that asks only for `sent` relies on its own copy, so each of its mails is written. */
export const writingSceneOf = (t: TestContext) => sceneOf(t, { receipt: 'sent' })

export async function turns(): Promise<void> {
  for (let i = 0; i < 10; i += 1) await turn()
}
