// A mailbox that was restored from a copy does not know which numbers were used after the copy was made.

import assert from 'node:assert/strict'
import { cp, mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import type { Mail } from '@myelin/mail'
import { MailDatabase } from '../src/store/mail-database.ts'

const to = AgentKeys.generate(systemRandom).agent
const mail: Mail = {
  id: new Uint8Array(16),
  type: 'data',
  priority: 'normal',
  sequence: 1,
  createdMs: 1,
  expiresMs: 2,
  receipt: 'stored',
  isKeyed: false,
  payload: new Uint8Array(8),
}

test('a restored mailbox numbers under a new epoch, one that stayed in its place does not', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'myelin-copies-'))
  const [home, backup] = [join(folder, 'home'), join(folder, 'backup')]
  const open = async (use = (_store: MailDatabase) => {}) => {
    const store = MailDatabase.open(join(home, 'mail.db'), { random: systemRandom })
    use(store)
    await store.settled()
    await store.close()
    return { epoch: Buffer.from(store.epoch).toString('hex'), isStale: store.isStale }
  }
  const restore = async () => {
    await rm(home, { recursive: true })
    await cp(backup, home, { recursive: true, preserveTimestamps: true })
  }
  try {
    await mkdir(home)
    const first = await open()
    assert.deepEqual(await open(), first)
    await cp(home, backup, { recursive: true })
    await restore()
    const restored = await open()
    assert.notEqual(restored.epoch, first.epoch)
    assert.deepEqual(await open(), restored, 'once')

    // Mail that waits may have arrived: under another epoch it would arrive again.
    const waiting = await open((store) => store.post(to, mail))
    await rm(backup, { recursive: true })
    await cp(home, backup, { recursive: true })
    await restore()
    const lane = { to, priority: mail.priority }
    const drained = await open((store) => store.confirm(lane, [mail.sequence]))
    assert.deepEqual(drained, { epoch: waiting.epoch, isStale: true })
    const later = await open()
    assert.ok(later.epoch !== waiting.epoch && !later.isStale, 'as soon as nothing waits')
  } finally {
    await rm(folder, { recursive: true })
  }
})
