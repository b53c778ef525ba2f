// Schedules with hashed times, and those that belong to their queue.

import assert from 'node:assert/strict'
import { eventually } from '@myelin/testkit'
import { type Cases, range } from './cases.ts'

export const scheduleCases: Cases = {
  'schedules with "H" spread over the day, and keep their times': async ({ jobs }) => {
    const submit = async (key: number) =>
      (await jobs.submit('q', 0, { cron: 'H H * * THU', idempotencyKey: `${key}` })).status()
    const all = await Promise.all(range(40).map(submit))
    assert.ok(new Set(all.map(({ dueMs }) => dueMs)).size > 30)
    // Agents of every version read the same times from what is stored.
    assert.match(all[0]?.schedule?.cron ?? '', /^\d+ \d+ \* \* THU$/)
    assert.deepEqual(await submit(0), all[0])
  },

  'replicas make one schedule of their queue, which outlives the first': async (agents) => {
    const { manager, worker, hand } = agents
    const [first, second] = [await worker(['member']), await worker(['member'])]
    const terms = { cron: '* * * * * *', idempotencyKey: 'tick', keyScope: 'queue' } as const
    await assert.rejects(first.jobs.submit('q', 0, { ...terms, cron: undefined }), {
      code: 'JOB_INPUT',
    })
    const all = await Promise.all(
      [first, second, manager].map((one) => one.jobs.submit('q', 0, terms)),
    )
    assert.equal(new Set(all.map(({ id }) => id)).size, 1)
    await first.jobs.submit('q', 0, terms)
    for (const [input, attempts] of [[1], [0, 2]])
      await assert.rejects(second.jobs.submit('q', input, { ...terms, attempts }), {
        code: 'JOB_CONFLICT',
      })
    await first.close()
    await manager.trust.remove(first.id)
    const schedule = await second.jobs.submit('q', 0, terms)
    const submitters = new Set<string>()
    for (const one of new Set([manager, hand]))
      one.jobs.work('q', (job) => void submitters.add(job.submitter))
    await eventually(() => submitters.has(second.id))
    assert.equal((await schedule.status()).submitter, second.id)
  },

  'an agent that may not manage the queue cannot hold the name of its schedule': async (agents) => {
    const { manager, worker } = agents
    const terms = { cron: '@yearly', idempotencyKey: 'tick', keyScope: 'queue' } as const
    const squatter = await worker(['coordinator'])
    // A broker refuses nothing.
    const squat = () =>
      squatter.jobs
        .submit('q', 'mine', terms)
        .catch(({ code }) => assert.match(code, /FORBIDDEN|CONFLICT/))
    await squat()
    const schedule = await manager.jobs.submit('q', 0, terms)
    await squat()
    assert.equal((await schedule.status()).submitter, manager.id)
  },
}
