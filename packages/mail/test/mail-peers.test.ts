// The file of a mailbox has the numbers of all recipients, and the memory only those of the latest.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { queryObjects } from 'node:v8'
import { systemRandom } from '@myelin/base/system'
import type { AgentId } from '@myelin/identity'
import type { Mail } from '@myelin/mail'
import { lanesCached } from '../src/store/lane-rows.ts'
import { MailDatabase } from '../src/store/mail-database.ts'
import { RecentMails } from '../src/store/recent-mails.ts'

const mailOf = (sequence: number): Mail => ({
  id: new Uint8Array(16),
  type: 'data',
  priority: 'low',
  sequence,
  isKeyed: false,
  createdMs: 1,
  expiresMs: 2,
  receipt: 'none',
  payload: Uint8Array.of(7),
})
const laneOf = (index: number) => ({ to: `agent-${index}` as AgentId, priority: 'low' }) as const

test('lanes leave the memory, and come back with their numbers and their mail', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-peers-'))
  const open = () => MailDatabase.open(join(folder.path, 'mail.db'), { random: systemRandom })
  const count = 3 * lanesCached
  let store = open()
  for (let index = 0; index < count; index += 1) {
    store.post(laneOf(index).to, mailOf(index + 1))
    if (index > 0) store.confirm(laneOf(index), [index + 1])
    if (index % 500 === 0) await store.settled()
  }
  assert.ok(queryObjects(RecentMails, { format: 'count' }) < 2 * lanesCached)
  for (const isReopened of [false, true]) {
    if (isReopened) store = open()
    assert.equal(new Set(store.outboxLanes().map(({ to }) => to)).size, count)
    assert.deepEqual(store.outgoing(laneOf(0), 1, { messagesMax: 9, bytesMax: 9 }), [mailOf(1)])
    for (let index = 1; index < count; index += 97)
      assert.equal(store.outboxFloor(laneOf(index)), index + 2)
    assert.equal(store.outboxFloor(laneOf(count)), 1)
    await store.close()
  }
})
