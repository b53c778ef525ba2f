import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { JobError, Refusal } from '@myelin/node'
import { openAttachedWorld } from './attached-world.ts'

const values = [
  undefined,
  null,
  5n,
  -(2n ** 40n),
  -(2 ** 40),
  2 ** 40,
  -0,
  Uint8Array.of(1),
  { é: [1n] },
]

test('values of jobs are the same as in the process of an agent, in both directions', async () => {
  await using world = await openAttachedWorld()
  const { agent, host, alice } = world
  function* mirror({ input }: { input: unknown }) {
    yield input
    return input
  }
  agent.jobs.work('attached', mirror)
  alice.jobs.work('own', mirror)
  for (const value of values)
    for (const [job, worker] of [
      [await agent.jobs.submit('own', value, { at: 'alice' }), alice.id],
      [await alice.jobs.submit('attached', value), host.id],
    ] as const) {
      const signed = await job.signedResult()
      assert.deepEqual(
        [await Array.fromAsync(job), signed.value, signed.worker],
        [[value], value, worker],
      )
    }
})

test('a generator may yield more than fits the window, and all parts arrive in order', async () => {
  await using world = await openAttachedWorld()
  const { jobs } = world.agent
  jobs.work('count', function* () {
    for (let at = 0; at < 2000; at += 1) yield `${at}`.padEnd(5000)
  })
  const job = await jobs.submit('count')
  assert.deepEqual((await Array.fromAsync(job)).map(Number), [...Array(2000).keys()])
  const { state, parts, createdMs } = await job.status()
  assert.deepEqual([state, parts, typeof createdMs], ['done', 2000, 'number'])
})

test('cancelling aborts the signal of the handler, whose return is no result', async () => {
  await using world = await openAttachedWorld()
  const { jobs } = world.agent
  const reason = Promise.withResolvers<string>()
  jobs.work('slow', async function* ({ signal }) {
    yield 'begun'
    await once(signal, 'abort')
    reason.resolve(signal.reason.code)
    return 'half'
  })
  const job = await jobs.submit('slow')
  for await (const _ of job) assert.equal(await job.cancel(), true)
  assert.equal(await reason.promise, 'JOB_CANCELLED')
  await assert.rejects(
    job.result(),
    (error) => error instanceof JobError && error.code === 'JOB_CANCELLED',
  )
})

test('a failed attempt goes on from its checkpoint, and retryAfter costs none', async () => {
  await using world = await openAttachedWorld()
  const { jobs } = world.agent
  jobs.work<undefined, number>('shaky', async ({ checkpoint = 0, save, retryAfter }) => {
    await save(checkpoint + 1)
    if (checkpoint === 0) throw new Error('once')
    if (checkpoint === 1) await retryAfter(1)
    return checkpoint
  })
  const job = await jobs.submit('shaky', undefined, { backoffMs: 1, attempts: 2 })
  assert.deepEqual([await job.result(), (await job.status()).failures], [2, 1])
})

test('a refusal and a result that cannot be stored end the job at once, with their reason', async () => {
  await using world = await openAttachedWorld()
  const { jobs } = world.agent
  jobs.work('bad', ({ input }) => {
    if (input === 'refuse') throw new Refusal('not this one')
    return () => {}
  })
  const reasons = {
    refuse: /not this one/,
    result: /cannot be stored/,
  }
  for (const [input, message] of Object.entries(reasons)) {
    const job = await jobs.submit('bad', input)
    await assert.rejects(job.result(), { code: 'JOB_DEAD', message })
    assert.equal((await job.status()).attempt, 1)
  }
})

test('a worker that closes finishes its job, and one whose program detaches hands it over', async () => {
  await using world = await openAttachedWorld()
  const { agent, host } = world
  const closing = Promise.withResolvers<void>()
  const worker = agent.jobs.work('drained', async () => {
    closing.resolve(worker.close())
    await agent.jobs.queues()
    return 'finished'
  })
  assert.equal(await (await host.jobs.submit('drained')).result(), 'finished')
  await closing.promise

  agent.jobs.work('left', async ({ signal }) => {
    setImmediate(() => void agent.close())
    await once(signal, 'abort')
    host.jobs.work('left', () => 'by another')
    return 'half'
  })
  const job = await host.jobs.submit('left')
  assert.equal(await job.result(), 'by another')
  const { handovers, losses, failures } = await job.status()
  assert.deepEqual([handovers, losses, failures], [1, 0, 0])
})

test('queues are managed, and a wait that times out says why', async () => {
  await using world = await openAttachedWorld()
  const { jobs } = world.agent
  const { id } = await jobs.submit('idle', 1)
  const job = await jobs.get(id)
  await assert.rejects(job.result({ timeoutMs: 1 }), { code: 'JOB_TIMEOUT' })
  await jobs.pause('idle')
  await jobs.setRateLimit('idle', { starts: 1, periodMs: 1000 })
  const [queue] = await jobs.queues()
  assert.deepEqual([queue?.isPaused, queue?.waiting, queue?.rateLimit?.starts], [true, 1, 1])
  assert.deepEqual(
    (await jobs.list({ queue: job.queue })).map((one) => one.id),
    [id],
  )
  await job.delete()
  await assert.rejects(jobs.get(id), { code: 'JOB_UNKNOWN' })
})

test('it answers the question of a workflow that another agent runs', async () => {
  await using world = await openAttachedWorld()
  const { agent, host } = world
  host.jobs.work('asking', async ({ receive }) => [
    (await receive('approval', { question: 5n }))?.value,
    (await receive('note'))?.value,
  ])
  const job = await agent.jobs.submit('asking')
  let [wait] = await job.waits()
  while (wait === undefined) [wait] = await job.waits()
  assert.equal(wait.question, 5n)
  await job.answer(wait, 6n)
  await job.send('note', 7n)
  assert.deepEqual(await job.result(), [6n, 7n])
})
