// The filters of the list of jobs, and the actions on many of them.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { reaches, scene } from '@myelin/fixtures/jobs/job-scene'
import type { Loose } from '@myelin/fixtures/shares/line-client'
import { Keeper } from '../src/keeper/keeper.ts'
import { viewOf } from './supplied-view.ts'

const slow = { tags: ['slow'] }
const quiet = { logger: silentLogger }

async function openView(t: TestContext) {
  const agent = await scene(t).boot('shop', quiet)
  await agent.jobs.queues()
  const view = await viewOf(agent)
  const keys = async (query: object): Promise<string[]> =>
    (await view.block('jobs', [], query)).rows.map(({ key }: Loose) => key)
  return { jobs: agent.jobs, keys, ...view }
}

test('the list filters by time, and by whether a job awaits an answer', slow, async (t) => {
  const { jobs, keys } = await openView(t)
  jobs.work('q', (job) => job.receive('ok', { question: 'Go on?' }))
  const old = await jobs.submit('q', 0, { delayMs: 3_600_000 })
  const asking = await jobs.submit('q')
  await reaches(asking, 'delayed')
  assert.deepEqual(await keys({ state: 'asking' }), [asking.id])
  assert.deepEqual(await keys({ state: 'asking', id: 'absent' }), [])
  const { list } = Keeper.prototype
  t.mock.method(Keeper.prototype, 'list', async function (this: Keeper, ...given: [Loose, Loose]) {
    return (await list.apply(this, given)).map((job) =>
      job.id === old.id ? { ...job, createdMs: job.createdMs - 7_200_000 } : job,
    )
  })
  assert.deepEqual(await keys({ within: '1h' }), [asking.id])
  assert.deepEqual(await keys({ within: '24h' }), [asking.id, old.id])
})

test(
  'all dead jobs of a queue are deleted only while their number is the one shown',
  slow,
  async (t) => {
    const { jobs, page, view } = await openView(t)
    jobs.work('q', () => Promise.reject(new Error('no')), { concurrency: 20 })
    const kill = async () => await reaches(await jobs.submit('q', 0, { attempts: 1 }), 'dead')
    await Promise.all(Array.from({ length: 60 }, kill))
    const deleting = async (query: object) => (await page([], query)).actions.at(-1)
    assert.equal((await deleting({ queue: 'q' })).label, 'Delete 50 dead jobs')
    const stale = await deleting({ queue: 'q', state: 'dead' })
    assert.equal(stale.confirm, 'Delete 60 jobs for good')
    await kill()
    await assert.rejects(view.act(stale.name, stale.given), /has 61 dead jobs now/)
    const fresh = await deleting({ queue: 'q', state: 'dead' })
    assert.equal(await view.act(fresh.name, fresh.given), 'Deleted 61 jobs.')
  },
)

test('a bulk action leaves out a job that has changed since it was listed', slow, async (t) => {
  const { jobs, page, view } = await openView(t)
  const [kept, other] = [
    await jobs.submit('q', 0, { attempts: 1 }),
    await jobs.submit('q', 0, { attempts: 1 }),
  ]
  const worker = jobs.work('q', () => Promise.reject(new Error('no')))
  await Promise.all([reaches(kept, 'dead'), reaches(other, 'dead')])
  await worker.close()
  const [, { name, given }] = (await page([], { queue: 'q' })).actions
  await kept.retry()
  assert.equal(
    await view.act(name, given),
    'Deleted 1 job. Left out 1 job that had changed meanwhile.',
  )
  assert.deepEqual(
    (await jobs.list()).map(({ id }) => id),
    [kept.id],
  )
  await assert.rejects(view.act(name, given), /Deleted 0 jobs/)
})

test('the agent of a worker points to its keeper', slow, async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('keeper', quiet)
  const agent = await guestOf(keeper, 'hand', quiet)
  agent.jobs.work('q', () => 1)
  await (await keeper.jobs.submit('q')).result()
  const { block } = await viewOf(agent)
  assert.match((await block('queues')).empty, /take their jobs from ann/)
})
