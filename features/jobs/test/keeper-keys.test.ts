// Idempotency keys under the ids that earlier versions have stored, and still send.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { keyedJobId } from '../src/job-rules.ts'
import type { Caller } from '../src/keeper/caller.ts'
import { caller, keepers, order, worker } from './keeper-scene.ts'

const replica: Caller = { agent: worker, reach: () => 'all' }
const keyed = ({ agent }: Caller) =>
  order({ idempotencyKey: 'order 7', id: keyedJobId(agent, 'work', 'order 7') })

test('a key that an earlier version has stored finds its job for each manager', async (t) => {
  const { open } = keepers(t)
  const earlier = open()
  const id = await earlier.submit(caller, keyed(caller))
  await earlier.close()
  const keeper = open()
  for (const one of [caller, replica])
    assert.equal(await keeper.submit(one, keyed(one), { takesId: true }), id)
})

test('a submitter of an earlier version makes no second job for a key of the queue', async (t) => {
  const keeper = keepers(t).open({ hasHome: false })
  await keeper.submit(caller, keyed(caller), { takesId: true })
  await assert.rejects(keeper.submit(replica, keyed(replica)), { code: 'JOB_CONFLICT' })
})
