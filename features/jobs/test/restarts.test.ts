// Jobs while their keeper, their worker or the connection between them comes and goes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { aborted, reaches, scene, served } from '@myelin/fixtures/jobs/job-scene'
import { eventually, verifies } from '@myelin/testkit'

test('waiting jobs, results and keys survive a restart of their keeper', async (t) => {
  const { bootAtHome } = scene(t)
  const first = await bootAtHome('solo')
  first.jobs.work('done', () => 'kept')
  const done = await first.jobs.submit('done')
  await done.result()
  const waiting = await first.jobs.submit('later', 7, { idempotencyKey: 'k' })
  const ended = assert.rejects(waiting.result(), { code: 'JOB_CLOSED' })
  await first.close()
  await ended
  await assert.rejects(first.jobs.submit('later', 1), { code: 'JOB_CLOSED' })

  const { jobs } = await bootAtHome('solo')
  assert.equal(await (await jobs.get(done.id)).result(), 'kept')
  assert.equal((await jobs.submit('later', 7, { idempotencyKey: 'k' })).id, waiting.id)
  jobs.work<number>('later', ({ input }) => input + 1)
  assert.equal(await (await jobs.get(waiting.id)).result(), 8)
})

test('an attempt and its reader go on over a restart of the keeper', async (t) => {
  verifies('R081')
  const { bootAtHome, guestOf } = scene(t)
  const keeper = await bootAtHome('hub')
  const jobs = { at: keeper.id }
  const [boss, hand] = [
    await guestOf(keeper, 'boss', { jobs }),
    await guestOf(keeper, 'hand', { jobs }),
  ]
  const { promise: away, resolve } = Promise.withResolvers<void>()
  hand.jobs.work('long', async function* ({ attempt }) {
    yield 'before'
    await away
    yield 'meanwhile'
    return attempt
  })
  const job = await boss.jobs.submit('long')
  const parts = job.parts()
  assert.equal((await parts.next()).value, 'before')
  await keeper.close()
  resolve()
  const [rest, submitted] = [Array.fromAsync(parts), boss.jobs.submit('other')]
  await assert.rejects(job.status({ timeoutMs: 30 }), { code: 'JOB_UNREACHABLE' })
  await bootAtHome('hub')
  assert.deepEqual([await rest, await job.result()], [['meanwhile'], 1])
  assert.equal((await (await submitted).status()).state, 'waiting')
})

test('a worker whose keeper stays away loses its lease', async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub', { jobs: { leaseMs: 400 } })
  const { promise: reason, resolve } = Promise.withResolvers<{ code: string }>()
  const { promise: begun, resolve: begin } = Promise.withResolvers<void>()
  ;(await guestOf(keeper, 'hand')).jobs.work('long', ({ signal }) => {
    begin()
    return aborted(signal).then(resolve)
  })
  await keeper.jobs.submit('long')
  await begun
  await keeper.close()
  assert.equal((await reason).code, 'JOB_LOST')
})

test('a job that was cancelled while its worker was away is aborted when that returns', async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub')
  const hand = await guestOf(keeper, 'hand')
  const reasons: Promise<{ code: string }>[] = []
  hand.jobs.work('long', ({ signal }) => reasons[reasons.push(aborted(signal)) - 1])
  const job = await keeper.jobs.submit('long')
  await eventually(() => reasons.length === 1)
  await hand.disconnect(keeper.id)
  await job.cancel()
  assert.equal((await reasons[0])?.code, 'JOB_CANCELLED')
})

for (const listener of ['keeper', 'worker'])
  test(`after a restart of both, they meet again if the ${listener} listens`, async (t) => {
    const { bootAtHome } = scene(t)
    const start = (name: string) => bootAtHome(name, name === listener ? {} : { listen: [] })
    const [keeper, worker] = [await start('keeper'), await start('worker')]
    await (listener === 'keeper'
      ? worker.join(await keeper.invite({ roles: ['member'] }), { roles: ['member'] })
      : keeper.join(await worker.invite({ roles: ['member'] }), { roles: ['member'] }))
    const { id } = await keeper.jobs.submit('work')
    await Promise.all([keeper.close(), worker.close()])
    const [again, hand] = [await start('keeper'), await start('worker')]
    hand.jobs.work('work', () => 'met')
    assert.equal(await (await again.jobs.get(id)).result(), 'met')
  })

test('a closing worker finishes what it runs, and takes nothing new', async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub')
  const { promise: gate, resolve } = Promise.withResolvers<string>()
  let begun = 0
  const worker = (await guestOf(keeper, 'hand')).jobs.work('work', () => {
    begun += 1
    return gate
  })
  const [running, waiting] = [await keeper.jobs.submit('work'), await keeper.jobs.submit('work')]
  await eventually(() => begun === 1)
  const closing = worker.close()
  resolve('finished')
  await closing
  assert.equal(await running.result(), 'finished')
  await served(keeper, 0)
  await reaches(waiting, 'waiting', 0)
})

test('a job is deleted when its time is over', { tags: ['slow'] }, async (t) => {
  const { jobs } = await scene(t).boot('solo')
  const worker = jobs.work('brief', function* () {
    yield 1
  })
  const job = await jobs.submit('brief', 0, { keepMs: 1000 })
  await job.result()
  await worker.close()
  await eventually(async () => (await jobs.queues()).length === 0)
  await assert.rejects(jobs.get(job.id), { code: 'JOB_UNKNOWN' })
})
