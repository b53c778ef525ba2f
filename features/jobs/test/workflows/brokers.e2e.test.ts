// Steps, waits and children in Redis and NATS.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { insidesOf, storedKeys } from '@myelin/fixtures/jobs/broker-insides'
import { brokerScene, nats, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { eventually } from '@myelin/testkit'
import { orderedJobsMax } from '../../src/brokers/limits.ts'
import { brokerCast } from './broker-cast.ts'
import { asleep, range } from './cases.ts'
import { workflowSuite } from './suite.ts'

const servers = await Promise.all(
  [redis, nats].map(async (kind) => ({ ...kind, server: await sharedServer(kind) })),
)

for (const { name, skip, server } of servers) {
  workflowSuite(name, (t) => brokerCast(t, server.url), { skip })

  test(`${name}: a worker runs a child only if it accepts the jobs of the worker that has started it`, {
    skip,
  }, async (t) => {
    const { submitter, worker } = await brokerScene(t, server.url)
    const [plain, trusted] = [await worker(['worker']), await worker(['worker', 'coordinator'])]
    const starters: string[] = []
    submitter.jobs.work('leaf', ({ from }) => starters.push(from))
    plain.jobs.work('plain', ({ child }) => child('a', 'leaf'))
    trusted.jobs.work('trusted', ({ child }) => child('a', 'leaf'))
    await submitter.jobs.submit('plain')
    await eventually(async () => (await submitter.jobs.list({ queue: 'leaf' })).length)
    await (await submitter.jobs.submit('trusted')).result()
    assert.deepEqual(starters, [trusted.id])
  })

  test(`${name}: another agent wakes the parent if the worker of its child could not`, {
    skip,
  }, async (t) => {
    const { submitter, worker, settings } = await brokerScene(t, server.url)
    await using insides = await insidesOf(settings.at)
    const job = await submitter.jobs.submit('q')
    const [key = ''] = await insides.keys()
    submitter.jobs.work('q', ({ child }) => child('a', 'leaf'))
    await asleep(job)
    const [child] = await submitter.jobs.list({ queue: 'leaf' })
    const hand = await worker()
    // No agent can change the parent while it has a later format.
    await insides.setFormat(key, 5)
    hand.jobs.work('leaf', () => 7)
    await (await submitter.jobs.get(child?.id ?? '')).result()
    await hand.close()
    await insides.setFormat(key, 3)
    assert.equal(await job.result(), 7)
  })

  test(`${name}: another agent passes a key on if the worker of its job could not`, {
    skip,
  }, async (t) => {
    const { submitter, worker, settings } = await brokerScene(t, server.url)
    await using insides = await insidesOf(settings.at)
    const first = await submitter.jobs.submit('q', 1, { orderingKey: 'a' })
    const known = await insides.keys()
    const second = await submitter.jobs.submit('q', 2, { orderingKey: 'a' })
    const key = (await insides.keys()).find((one) => !known.includes(one)) ?? ''
    const hand = await worker()
    await insides.setFormat(key, 5)
    hand.jobs.work('q', () => {})
    await first.result()
    await hand.close()
    await insides.setFormat(key, 3)
    submitter.jobs.work('q', () => {})
    await second.result()
    await submitter.jobs.delete({ queue: 'q' })
    await eventually(async () => (await insides.keys()).length === 0)
  })

  test(`${name}: a key takes a bounded number of jobs`, { skip, tags: ['slow'] }, async (t) => {
    const { jobs } = (await brokerScene(t, server.url)).submitter
    const submit = () => jobs.submit('q', 0, { orderingKey: 'a' })
    for (const _ of range(orderedJobsMax / 10)) await Promise.all(range(10).map(submit))
    await assert.rejects(submit(), {
      code: 'JOB_FULL',
      message: /1000 jobs with this ordering key/,
    })
  })

  test(`${name}: a parent refuses the result of an agent that may not work for it`, {
    skip,
  }, async (t) => {
    const { submitter, worker } = await brokerScene(t, server.url)
    ;(await worker(['coordinator'])).jobs.work('leaf', () => 'a lie')
    submitter.jobs.work('q', ({ child }) => child('a', 'leaf'))
    await assert.rejects(
      (await submitter.jobs.submit('q', 0, { attempts: 1 })).result(),
      /child "a" is from .* no role/,
    )
  })

  test(`${name}: a hundred children end together, and nothing stays after they expire`, {
    skip,
  }, async (t) => {
    const { submitter, worker, settings } = await brokerScene(t, server.url)
    const hand = await worker()
    hand.jobs.work('leaf', ({ input }) => input, { concurrency: 50 })
    hand.jobs.work('q', ({ child }) =>
      Promise.all(range(100).map((at) => child(`${at}`, 'leaf', at))),
    )
    assert.deepEqual(
      await (await submitter.jobs.submit('q', 0, { keepMs: 2000 })).result(),
      range(100),
    )
    await eventually(async () => (await storedKeys(settings.at)).length === 0)
  })
}
