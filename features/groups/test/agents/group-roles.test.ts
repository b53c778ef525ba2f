// Calls fail with the missing role, and do not wait for a frame that cannot arrive.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { workerPair } from '@myelin/fixtures/agents/worker-pair'

test('a worker can neither be invited nor enter a group until it is a peer too', async () => {
  await using pair = await workerPair()
  const { boss, worker } = pair
  const group = await boss.groups.create('team', { isOpen: true })
  await assert.rejects(group.invite(worker.id), /--add-role peer/)
  await assert.rejects(worker.groups.enter(group.id, boss.id), /--add-role peer/)
  await pair.setRoles(['worker', 'peer'])
  assert.equal((await worker.groups.enter(group.id, boss.id)).id, group.id)
})
