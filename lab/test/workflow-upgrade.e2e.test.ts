// Workflows at a keeper and with a worker of the first build of 0.3.0, which know no notes in a journal.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { type TestContext, test } from 'node:test'
import { brokerScene, nats, redis } from '@myelin/fixtures/jobs/broker-scene'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import type { Job, NodeAgent, RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { review } from '../faults/job-workers/workflow.ts'
import { bundleReleased } from '../faults/storm/released.ts'

const firstBuildCommit = 'c2a899d3'
const listen = ['/ip4/127.0.0.1/tcp/0']
const result = ['a draft', 'JOB_STEP', 7, 'yes', 'no']
let bundle: Promise<string | undefined> | undefined

async function firstBuild(t: TestContext, given: object) {
  bundle ??= bundleReleased({ peer: 'lab/faults/job-workers/workflow-peer.ts' }, firstBuildCommit)
  const folder = await bundle
  if (folder === undefined) return t.skip(`this clone lacks the commit ${firstBuildCommit}`)
  const child = spawn(process.execPath, [join(folder, 'peer.mjs'), JSON.stringify(given)], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const exited = once(child, 'exit')
  t.after(() => child.kill('SIGKILL'))
  const [token] = await once(createInterface(child.stdout), 'line')
  return { token, stop: () => child.stdin.end() && exited }
}

function work({ jobs }: NodeAgent, ran: string[]) {
  jobs.work<string>('length', ({ input }) => input.length)
  return jobs.work('review', review(ran, true))
}

const waitsFor = (job: Job, type: string) =>
  eventually(async () => (await job.status()).sleep?.messages.includes(type), { what: type })

test('a keeper of the first build stores the workflow of a current worker', {
  tags: ['slow'],
}, async (t) => {
  const keeper = await firstBuild(t, {})
  if (!keeper) return
  const { boot } = scene(t)
  const agent = await boot('hand', { listen })
  const at = await agent.join(keeper.token, { roles: ['member'] })
  const ran: string[] = []
  agent.jobs.work<string>('length', ({ input }) => input.length, { at })
  agent.jobs.work('review', review(ran, true), { at })
  const job = await agent.jobs.submit('review', 0, { at, attempts: 5, backoffMs: 1 })
  await waitsFor(job, 'first')
  await assert.rejects(job.answer('first', 'yes'), { code: 'JOB_PROTOCOL', message: /upgrade it/ })
  await job.send('first', 'yes')
  await job.send('second', 'no')
  assert.deepEqual([await job.result(), ran], [result, ['draft', 'draft', 'first', 'second']])
})

for (const store of [undefined, redis, nats])
  test(`${store?.name ?? 'SQLite'}: a worker of the first build and a current one go on with each other's journal`, {
    skip: store?.skip ?? false,
    tags: ['slow'],
  }, async (t) => {
    await using server = await store?.start()
    const jobs = server && (await brokerScene(t, server.url)).settings
    const agent = await scene(t).boot('own', { listen, ...(jobs && { jobs }) })
    const ran: string[] = []
    const first = work(agent, ran)
    const job = await agent.jobs.submit('review', 0, { backoffMs: 1 })
    await waitsFor(job, 'first')
    await first.close()
    const old = await firstBuild(t, { token: await agent.invite({ roles: ['member'] }), jobs })
    if (!old) return
    await job.send('first', 'yes')
    await waitsFor(job, 'second')
    await old.stop()
    await job.send('second', 'no')
    work(agent, ran)
    assert.deepEqual([await job.result(), ran], [result, ['draft', 'draft', 'second']])
  })

for (const store of [redis, nats])
  test(`${store.name}: a job still cleans up after a worker of the first build has slept past an answer`, {
    skip: store.skip,
    tags: ['slow'],
  }, async (t) => {
    await using server = await store.start()
    const { settings: jobs } = await brokerScene(t, server.url)
    const agent = await scene(t).boot('own', { listen, jobs })
    const ran: string[] = []
    const handler = (job: RunningJob) =>
      review(
        ran,
        false,
      )(job).finally(() => job.step('free', () => ran.push('free'), { isCleanUp: true }))
    agent.jobs.work<string>('length', ({ input }) => input.length)
    const first = agent.jobs.work('review', handler, { cleansUp: true })
    const job = await agent.jobs.submit('review', 0, { backoffMs: 1 })
    await waitsFor(job, 'first')
    await first.close()
    const old = await firstBuild(t, { token: await agent.invite({ roles: ['member'] }), jobs })
    if (!old) return
    await job.answer('first', 'yes')
    await waitsFor(job, 'first')
    await old.stop()
    agent.jobs.work('review', handler, { cleansUp: true })
    await assert.rejects(job.answer('first', 'yes'), /has been answered/)
    await waitsFor(job, 'second')
    await job.cancel()
    await assert.rejects(job.result(), { code: 'JOB_CANCELLED' })
    assert.deepEqual(ran, ['draft', 'first', 'free'])
  })
