// Defaults that differ from those of 0.2.0. Their warnings come once in a process, so these tests have their own.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brokerScene, nats, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { aborted, scene } from '@myelin/fixtures/jobs/job-scene'
import type { NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const warned: unknown[] = []
process.on('warning', (warning) => warned.push(Object(warning).code))
const countOf = (code: string) => warned.filter((one) => `${one}`.endsWith(code)).length
const counting = { countsEveryStart: true }

/** A job with two attempts loses so many workers to a close, and then gets one that answers. */
async function resultAfter(closes: number, { jobs }: NodeAgent): Promise<unknown> {
  const queue = `closes-${closes}`
  const job = await jobs.submit(queue, 0, { attempts: 2 })
  for (let [starts, closed] = [0, 0]; closed < closes; closed += 1) {
    const worker = jobs.work(queue, ({ signal }) => ++starts && aborted(signal))
    await eventually(() => starts > closed)
    await worker.close({ drainMs: 0 })
  }
  jobs.work(queue, ({ attempt }) => attempt)
  return await job.result().catch(({ code }) => code)
}

const stores = await Promise.all(
  [redis, nats].map(async (kind) => ({ ...kind, server: await sharedServer(kind) })),
)
for (const { name, skip, server } of [
  { name: 'SQLite', skip: false, server: undefined },
  ...stores,
])
  test(`${name}: with countsEveryStart, attempts bound the starts`, { skip }, async (t) => {
    const jobs = { ...(server && (await brokerScene(t, server.url)).settings), ...counting }
    const agent = await scene(t).boot('solo', { jobs })
    assert.deepEqual([await resultAfter(1, agent), await resultAfter(2, agent)], [2, 'JOB_DEAD'])
    assert.equal(countOf('JOB_EXTRA_START'), 0)
  })

test('without it, the first start beyond the attempts brings a warning', async (t) => {
  assert.equal(await resultAfter(4, await scene(t).boot('solo')), 5)
  assert.equal(countOf('JOB_EXTRA_START'), 1)
})

test('a worker is warned when a cause first goes to another agent', async (t) => {
  const { boot, guestOf } = scene(t)
  const hub = await boot('hub')
  const hand = await guestOf(hub, 'hand')
  const warningsAfter = async (queue: string, { jobs }: NodeAgent, cause?: Error) => {
    jobs.work(queue, () => Promise.reject(new Error('no answer', { cause })))
    await assert.rejects((await hub.jobs.submit(queue, 0, { attempts: 1 })).result())
    return countOf('JOB_CAUSE_SHARED')
  }
  const cause = new Error('row 7 of the payroll')
  assert.equal(await warningsAfter('own', hub, cause), 0)
  assert.equal(await warningsAfter('plain', hand), 0)
  assert.equal(await warningsAfter('first', hand, cause), 1)
  assert.equal(await warningsAfter('second', hand, cause), 1)
})
