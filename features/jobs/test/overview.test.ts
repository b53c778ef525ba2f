// What operators see of jobs, and how they change many at once.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import { reaches, scene } from '@myelin/fixtures/jobs/job-scene'
import { localControl } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { runnerOf } from '../../../runtime/agent/src/features/agent-features.ts'
import { detailsOf } from '../src/handler-errors.ts'

test('the dashboard and the metrics show queues, workers and dead jobs, also after an end', async (t) => {
  const agent = await scene(t).boot('ann')
  const control = localControl({ agent, clock })
  const gauges = async () => (await control.call('metrics', {})).text
  agent.jobs.work('q', () => Promise.reject(new Error('no paper')), { concurrency: 2 })
  const dead = await agent.jobs.submit('q', 'a secret', { attempts: 1 })
  await reaches(dead, 'dead')
  const waiting = await agent.jobs.submit('idle')
  const [section] = await runnerOf(agent).dashboard(() => 'ann')
  const rows = section?.tables.map(({ rows }) =>
    rows.map(({ key, value, by }) => `${key}|${value}|${by}`),
  )
  assert.deepEqual(rows, [
    ['idle|1 waiting|no worker', 'q|1 dead|ann runs 0 of 2'],
    [
      `${waiting.id}|idle: no worker serves the queue "idle"|ann`,
      `${dead.id}|q: dead: no paper|ann`,
    ],
    [`${dead.id}|q: dead: no paper|ann`],
  ])
  assert.match(await gauges(), /^myelin_jobs\{queue="q",state="dead"\} 1$/m)
  assert.match(await gauges(), /^myelin_job_workers\{queue="idle"\} 0$/m)
  await eventually(async () => /oldest_seconds\{queue="idle"\} (?!0$)/m.test(await gauges()))
  await waiting.cancel()
  assert.match(await gauges(), /^myelin_job_oldest_seconds\{queue="idle"\} 0$/m)
  await control.call('feature-end', { name: 'jobs' })
  assert.doesNotMatch(await gauges(), /^myelin_jobs\{/m)
  await agent.jobs.submit('anew')
  assert.match(await gauges(), /^myelin_jobs\{queue="anew",state="waiting"\} 1$/m)
})

test('a whole queue is cancelled, beyond one page, and no other', { tags: ['slow'] }, async (t) => {
  const agent = await scene(t).boot('ann')
  const orders = Array.from({ length: 2100 }, (_, i) => ({ delayMs: i < 50 ? 3_600_000 : 0 }))
  await Promise.all(orders.map((order) => agent.jobs.submit('q', 1, order)))
  await agent.jobs.submit('other')
  const asked = { step: 'cancel', queue: 'q' } as const
  const { changed } = await localControl({ agent, clock }).call('job-change-all', asked)
  const counts = (await agent.jobs.queues()).map(({ waiting, cancelled }) => [waiting, cancelled])
  assert.deepEqual([changed, ...counts], [2100, [1, 0], [0, 2100]])
})

test('an agent that lives for one command cancels the jobs of a removed peer, and serves nobody', {
  tags: ['slow'],
}, async (t) => {
  const { bootAtHome, guestOf } = scene(t)
  const running = await bootAtHome('ann')
  const bob = await guestOf(running, 'bob')
  const { id } = await bob.jobs.submit('q', 1, { at: running.id })
  await running.close()
  const agent = await bootAtHome('ann', { jobs: { servesPeers: false } })
  await assert.rejects(bob.jobs.get(id, { at: agent.id, timeoutMs: 300 }), {
    code: 'JOB_UNREACHABLE',
  })
  const removal = { agent: bob.id, keepMemberships: true }
  const { ended } = await localControl({ agent, clock }).call('trust-remove', removal)
  assert.ok(ended?.some(({ kind }) => kind === 'jobs'))
  assert.equal((await (await agent.jobs.get(id)).status()).state, 'cancelled')
})

test('the error body of an API keeps its status and message, and nothing else', () => {
  const cause = { status: 401, error: { message: 'bad key' }, headers: { authorization: 'secret' } }
  assert.equal(
    detailsOf(new Error('no answer', { cause })).error,
    'no answer; caused by 401 bad key',
  )
})

test('an answer from the dashboard signs the question that the page has shown', async (t) => {
  const agent = await scene(t).boot('ann')
  const runner = runnerOf(agent)
  agent.jobs.work('q', async ({ receive }) => [
    (await receive('list', { type: 'approval' }))?.value,
    (await receive('drop', { type: 'approval', question: { table: 'users\u202e' } }))?.value,
  ])
  const job = await agent.jobs.submit('q')
  const rowOf = (start: string) =>
    eventually(async () => {
      const [section] = await runner.dashboard(() => 'ann')
      return section?.tables[0]?.rows.find(
        ({ value, question }) => question && value.startsWith(start),
      )
    })
  const { question: first = '' } = await rowOf('q: list')
  await runner.answer('jobs', first, 'yes')
  const { value, question = '' } = await rowOf('q: drop')
  assert.equal(value, String.raw`q: drop: {"table":"users\u202e"}`)
  await assert.rejects(runner.answer('jobs', first, 'yes'), /has been answered/)
  await runner.answer('jobs', question, 'no')
  assert.deepEqual(await job.result(), ['yes', 'no'])
})
