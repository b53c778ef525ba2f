// A keeper with more queues than its limit, most of which have only finished jobs.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import { queuesMax } from '../src/limits.ts'

const slow = { tags: ['slow'] }
const names = (prefix: string): string[] =>
  Array.from({ length: queuesMax }, (_, at) => `${prefix}${at}`)

test('only queues with unfinished jobs count against the limit', slow, async (t) => {
  const { bootAtHome } = scene(t)
  const before = await bootAtHome('solo')
  const ended = await Promise.all(names('a').map((queue) => before.jobs.submit(queue)))
  await assert.rejects(before.jobs.submit('b0'), { code: 'JOB_FULL' })
  await Promise.all(ended.map((job) => job.cancel()))
  await Promise.all(names('b').map((queue) => before.jobs.submit(queue)))
  assert.equal((await before.jobs.queues()).length, queuesMax)
  await assert.rejects(before.jobs.submit('a0'), { code: 'JOB_FULL' })
  await assert.rejects(async () => await ended[0]?.retry(), { code: 'JOB_FULL' })
  await before.close()

  const { jobs } = await bootAtHome('solo')
  const shown = await jobs.queues()
  assert.deepEqual([shown.length, shown.every(({ waiting }) => waiting === 1)], [queuesMax, true])
  assert.equal((await jobs.list({ queue: 'a1' })).length, 1)
  await jobs.pause('a2')
  assert.equal((await jobs.queues()).find(({ queue }) => queue === 'a2')?.cancelled, 1)
  await jobs.delete({ queue: 'b0', state: 'waiting' })
  await jobs.submit('a1')
  const counts = (await jobs.queues()).find(({ queue }) => queue === 'a1')
  assert.partialDeepStrictEqual(counts, { waiting: 1, cancelled: 1 })
  assert.equal(await jobs.delete({ state: 'cancelled' }), queuesMax)
  assert.deepEqual(await jobs.list({ state: 'cancelled' }), [])
})
