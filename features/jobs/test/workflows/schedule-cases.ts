// Schedules with hashed times, and the keys that belong to a queue.

import assert from 'node:assert/strict'
import type { NodeAgent } from '@myelin/node'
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
    const terms = { cron: '* * * * * *', idempotencyKey: 'tick' }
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

  'replicas that submit one key make one job': async ({ manager, worker }) => {
    const replicas = [await worker(['member']), await worker(['member']), manager]
    const submit = ({ jobs }: NodeAgent, input = 7) =>
      jobs.submit('q', input, { idempotencyKey: 'order 7' })
    const all = await Promise.all(replicas.map((one) => submit(one)))
    assert.equal(new Set(all.map(({ id }) => id)).size, 1)
    for (const one of replicas) await assert.rejects(submit(one, 8), { code: 'JOB_CONFLICT' })
    let paid = 0
    manager.jobs.work('q', () => ++paid)
    assert.deepEqual(await Promise.all(all.map((job) => job.result())), [1, 1, 1])
  },

  'an agent that may not manage the queue has keys of its own': async ({ manager, worker }) => {
    const other = await worker(['coordinator'])
    for (const cron of [undefined, '@yearly'])
      for (const agents of [
        [other, manager],
        [manager, other],
      ]) {
        const terms = { cron, idempotencyKey: `${cron} ${agents[0]?.id}` }
        const submitters = []
        for (const { id, jobs } of [...agents, ...agents])
          submitters.push((await (await jobs.submit('q', id, terms)).status()).submitter)
        assert.deepEqual(
          submitters,
          [...agents, ...agents].map(({ id }) => id),
        )
      }
    assert.equal((await manager.jobs.list({ queue: 'q' })).length, 8)
  },
}
