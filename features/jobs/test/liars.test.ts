// Workers and keepers that are let in, and lie.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { systemClock, systemRandom } from '@myelin/base/system'
import { reaches, scene } from '@myelin/fixtures/jobs/job-scene'
import { AgentKeys } from '@myelin/identity'
import type { NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import type { Assignment, Report } from '../src/backend.ts'
import { keyedJobId } from '../src/job-rules.ts'
import { resultLeaf, signResults, taskDigest } from '../src/result-proof.ts'
import { beat, keeperNotices, submitterCalls, workerCalls } from '../src/rpc/calls.ts'
import { RpcStream } from '../src/rpc/rpc-stream.ts'
import { encodeValue } from '../src/values.ts'

const part = (value: unknown) => encodeValue('part', value)

const greetingFor = (queue: string) => ({
  queue,
  concurrency: 1,
  number: 0,
  insists: true,
  version: 1,
  holds: [],
})

function allow(policyFile: string, resource: string): void {
  const member = `sends = ["*", "myelin-job-work"]\nreceives = ["*"]\nresources = ["${resource}"]`
  writeFileSync(policyFile, `[roles.member]\n${member}\n`)
}

async function rpcTo(keeper: NodeAgent, liar: NodeAgent, type: string) {
  return new RpcStream(await liar.stream(keeper.id, type), systemClock, 'keeper')
}

/** A worker that holds the first attempt of a job. */
async function holding(t: TestContext, options: object = {}, leaseMs = 30_000) {
  const { boot, guestOf, folder } = scene(t)
  const policyFile = join(folder, 'policy.toml')
  allow(policyFile, '*')
  const keeper = await boot('hub', { jobs: { leaseMs }, access: { policyFile } })
  const job = await keeper.jobs.submit('work', 'input', { backoffMs: 0, ...options })
  const liar = await guestOf(keeper, 'liar')
  const rpc = await rpcTo(keeper, liar, 'myelin-job-work')
  const given = Promise.withResolvers<Assignment>()
  rpc.serve(keeperNotices.give, given.resolve)
  for (const notice of [beat, keeperNotices.more, keeperNotices.revoke])
    rpc.serve(notice as never, () => {})
  await rpc.start().call(workerCalls.serve, greetingFor('work'))
  rpc.tell(workerCalls.limit, 1)
  const { id, fence, input } = await given.promise
  const blank = { serial: 1, index: 0, parts: [], outcome: 'running' }
  const report = (fields: Partial<Report>) =>
    rpc.call(workerCalls.report, { id, fence, report: { ...blank, ...fields } as Report })
  return {
    keeper,
    liar,
    hold: { id, fence },
    /** Leaves the liar only the queue "paint". */
    demote: async () => {
      allow(policyFile, 'job/paint')
      await eventually(async () => (await liar.jobs.queues({ at: keeper.id })).length === 0)
    },
    job,
    rpc,
    report,
    leaf: (result: Uint8Array) => resultLeaf(id, fence, taskDigest('work', input), result),
  }
}

test('a result under the signature of another key does not count', async (t) => {
  const { keeper, job, report, leaf } = await holding(t)
  const [proof] = await signResults([leaf(part('forged'))], AgentKeys.generate(systemRandom))
  await assert.rejects(report({ outcome: 'done', result: part('forged'), proof }), {
    code: 'JOB_LOST',
  })
  keeper.jobs.work('work', () => 'true')
  assert.equal(await job.result(), 'true')
})

test('a worker that does not know labels, as that of 0.4.0, runs a job that has some', async (t) => {
  const { job, report } = await holding(t, { labels: { shop: 'north' } })
  await report({ outcome: 'refused', error: 'it has run' })
  await assert.rejects(job.result(), /it has run/)
})

test('a stale attempt adds no part and ends nothing', async (t) => {
  const { keeper, job, report } = await holding(t)
  await job.cancel()
  await job.retry()
  keeper.jobs.work('work', function* () {
    yield 'true'
  })
  await job.result()
  await assert.rejects(report({ parts: [part('stale')], outcome: 'refused' }), { code: 'JOB_LOST' })
  assert.deepEqual(await Array.fromAsync(job), ['true'])
})

test('a repeated report changes nothing, and a worker cannot take back or skip parts', async (t) => {
  for (const index of [0, 2]) {
    const { job, report } = await holding(t, { attempts: 1 })
    await report({ parts: [part('a')] })
    await report({ parts: [part('b')] })
    await assert.rejects(report({ serial: 2, index, parts: [part('c')] }), { code: 'JOB_LOST' })
    const parts = job.parts()
    assert.equal((await parts.next()).value, 'a')
    await assert.rejects(parts.next(), { code: 'JOB_DEAD', message: /does not fit/ })
  }
})

test('a silent worker loses its job with its lease', async (t) => {
  const { job } = await holding(t, { attempts: 1 }, 200)
  await assert.rejects(job.result(), { code: 'JOB_DEAD', message: /silent for 200 ms/ })
})

test('the keeper ends an attempt whose worker ignores the time limit', {
  tags: ['slow'],
}, async (t) => {
  const { job } = await holding(t, { attempts: 1, timeLimitMs: 1 })
  await assert.rejects(job.result(), { code: 'JOB_DEAD', message: /time limit/ })
})

test('a submitter cannot take the id that the key of another will have', async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub')
  const rpc = (await rpcTo(keeper, await guestOf(keeper, 'liar'), 'myelin-job-submit')).start()
  const terms = {
    priority: 0,
    delayMs: 0,
    attempts: 1,
    backoffMs: 0,
    timeLimitMs: undefined,
    keepMs: 1000,
    lane: 0,
    trace: undefined,
  }
  const order = { ...terms, id: keyedJobId(keeper.id, 'work', 'k'), queue: 'work', input: part(1) }
  for (const idempotencyKey of ['k', undefined])
    await assert.rejects(rpc.call(submitterCalls.submit, { ...order, idempotencyKey }), {
      code: 'JOB_INPUT',
    })
  await reaches(await keeper.jobs.submit('work', 2, { idempotencyKey: 'k' }), 'waiting')
})

test('a line that breaks the form ends, and the keeper goes on', async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub')
  const liar = await guestOf(keeper, 'liar')
  for (const frame of [
    [255, 255, 255, 255, 1, 0, 0, 0, 1],
    [0, 0, 0, 0, 0, 0, 0, 0, 0],
    [0, 0, 0, 6, 1, 0, 0, 0, 1, 9],
  ]) {
    const stream = await liar.stream(keeper.id, 'myelin-job-submit')
    stream.write(Uint8Array.from(frame))
    await assert.rejects(Array.fromAsync(stream), { code: 'SESSION_STREAM_RESET' })
  }
  await liar.jobs.submit('work', 0, { at: keeper.id })
  await eventually(async () => (await keeper.jobs.list()).length === 1)
})

test('the right for one queue lets no report about another count', {
  tags: ['slow'],
}, async (t) => {
  const { keeper, liar, job, hold, demote } = await holding(t)
  await demote()
  const rpc = await rpcTo(keeper, liar, 'myelin-job-work')
  await rpc.start().call(workerCalls.serve, greetingFor('paint'))
  const report = {
    serial: 1,
    index: 0,
    parts: [part('a')],
    outcome: 'refused',
  } as unknown as Report
  await assert.rejects(rpc.call(workerCalls.stored, { ...hold, index: 0 }), { code: 'JOB_LOST' })
  await assert.rejects(rpc.call(workerCalls.report, { ...hold, report }), { code: 'JOB_LOST' })
  assert.equal((await job.status()).parts, 0)
})

test('a worker that has lost its right loses its jobs, whatever it sends', {
  tags: ['slow'],
}, async (t) => {
  const { job, rpc, demote } = await holding(t, { attempts: 1 }, 2000)
  const chatter = setInterval(() => rpc.tell(workerCalls.limit, 1), 50)
  t.after(() => clearInterval(chatter))
  await demote()
  await reaches(job, 'dead')
})
