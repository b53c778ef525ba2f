// The steps that a lone job costs in Redis, and what becomes of a job that is offered to a worker.

import assert from 'node:assert/strict'
import crypto from 'node:crypto'
import { once } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { brokerScene, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { aborted, reaches, served } from '@myelin/fixtures/jobs/job-scene'
import { eventually } from '@myelin/testkit'

const server = await sharedServer(redis)
const { skip } = redis
/** Only a pick has the lanes of its worker, and only a commit the state of a job. */
const requests = {
  picks: /\r\n1[01]{256}/g,
  commits: /\$\d\r\n(?:waiting|running|done)\r\n/g,
  reads: /HMGET\r\n\$\d+\r\n\w+:jobs:job:/g,
}

/** A way to Redis that counts requests. While it holds, no request passes. */
async function tap(t: TestContext, at: string) {
  const sockets = new Set<Socket>()
  let held: (() => void)[] | undefined
  let sent = ''
  const listener = createServer((near) => {
    const far = connect(Number(new URL(at).port), '127.0.0.1')
    for (const socket of [near, far]) sockets.add(socket.on('error', () => {}).setNoDelay())
    near.on('data', (chunk: Buffer) => {
      sent += chunk.toString('latin1')
      if (held === undefined) far.write(chunk)
      else held.push(() => far.write(chunk))
    })
    far.pipe(near)
  }).listen(0, '127.0.0.1')
  await once(listener, 'listening')
  t.after(() => {
    listener.close()
    for (const socket of sockets) socket.destroy()
  })
  return {
    at: at.replace(new URL(at).host, `127.0.0.1:${(listener.address() as AddressInfo).port}`),
    count: (kind: keyof typeof requests) => sent.match(requests[kind])?.length ?? 0,
    forget: () => {
      sent = ''
    },
    hold: () => {
      held = []
    },
    release: () => {
      for (const pass of held ?? []) pass()
      held = undefined
    },
  }
}

/** A worker whose request to begin an offered job is held back. The inputs that it has run are in `ran`. */
async function heldOffer(t: TestContext, concurrency: number) {
  const { submitter, worker, settings } = await brokerScene(t, server.url)
  const way = await tap(t, settings.at)
  const ran: unknown[] = []
  const { jobs } = await worker(['worker'], { at: way.at })
  jobs.work('q', ({ input }) => void ran.push(input), { concurrency })
  await served(submitter, 1)
  // A pick that was due anyway may come first, and gets the job when it is let through.
  for (;;) {
    await (await submitter.jobs.submit('q', 'warm')).result()
    way.forget()
    way.hold()
    const job = await submitter.jobs.submit('q', 'offered')
    await eventually(() => way.count('commits') + way.count('picks') > 0)
    ran.length = 0
    if (way.count('picks') === 0) return { submitter, way, job, ran }
    way.release()
    await job.result()
  }
}

test('a lone job costs three commits, and neither a pick nor a read', { skip }, async (t) => {
  const { worker, settings } = await brokerScene(t, server.url)
  const way = await tap(t, settings.at)
  const { jobs } = await worker(['member'], { at: way.at })
  jobs.work('q', ({ input }) => input, { concurrency: 2 })
  const run = async (n: number) =>
    assert.equal(await (await jobs.submit('q', n, { attempts: n + 1 })).result(), n)
  await run(0)
  // A worker also looks by itself a few times a second, so only some jobs show the least.
  await eventually(async () => {
    way.forget()
    for (let n = 1; n <= 3; n++) await run(n)
    assert.equal(way.count('commits'), 9)
    return way.count('picks') === 0 && way.count('reads') === 0
  })
})

test('the first job of a burst is picked with the others', { skip }, async (t) => {
  const { submitter, worker, settings } = await brokerScene(t, server.url)
  const way = await tap(t, settings.at)
  ;(await worker(['worker'], { at: way.at })).jobs.work('q', () => 1, { concurrency: 8 })
  await (await submitter.jobs.submit('q')).result()
  // Redis may read a burst in pieces, and a pick may be due anyway, so it takes several in a row.
  let streak = 0
  await eventually(
    async () => {
      way.forget()
      way.hold()
      const jobs = await Promise.all([1, 2, 3].map(() => submitter.jobs.submit('q')))
      await eventually(() => way.count('commits') + way.count('picks') > 0)
      streak = way.count('commits') === 0 ? streak + 1 : 0
      way.release()
      await Promise.all(jobs.map((job) => job.result()))
      return streak === 8
    },
    { everyMs: 1 },
  )
})

test('a worker checks the order of a job, and not the result that it has just signed', {
  skip,
}, async (t) => {
  const { jobs } = (await brokerScene(t, server.url)).submitter
  jobs.work('q', () => 'result')
  const { mock } = t.mock.method(crypto, 'verify')
  syncBuiltinESMExports()
  t.after(() => {
    mock.restore()
    syncBuiltinESMExports()
  })
  const job = await jobs.submit('q')
  await reaches(job, 'done')
  assert.equal(mock.callCount(), 1)
  await job.result()
  assert.equal(mock.callCount(), 2)
})

for (const priority of [0, 5])
  test(`a job with priority ${priority} is picked while an offered one has no answer`, {
    skip,
  }, async (t) => {
    const { submitter, way, job, ran } = await heldOffer(t, 3)
    const next = await submitter.jobs.submit('q', 'next', { priority })
    await eventually(() => way.count('picks') > 0)
    way.release()
    // A job that was picked and then dropped would stay hidden for longer.
    await Promise.all([job, next].map((one) => one.result({ timeoutMs: 2000 })))
    assert.deepEqual(ran, priority === 0 ? ['offered', 'next'] : ['next', 'offered'])
  })

test('an offered job does not begin after its queue was paused', { skip }, async (t) => {
  const { submitter, way, job, ran } = await heldOffer(t, 2)
  await submitter.jobs.pause('q')
  way.release()
  await eventually(() => way.count('picks') > 0 || ran.length > 0)
  assert.deepEqual([ran, (await job.status()).state], [[], 'waiting'])
  await submitter.jobs.resume('q')
  await job.result()
  assert.deepEqual([ran, (await job.status()).attempt], [['offered'], 1])
})

test('an offered job does not overtake one with a higher priority', { skip }, async (t) => {
  const { submitter, way, job, ran } = await heldOffer(t, 1)
  await submitter.jobs.submit('q', 'urgent', { priority: 5 })
  way.release()
  await job.result()
  assert.deepEqual(ran, ['urgent', 'offered'])
})

test('an offered job counts for a rate limit that was set meanwhile', { skip }, async (t) => {
  const { submitter, way, job, ran } = await heldOffer(t, 2)
  await submitter.jobs.setRateLimit('q', { starts: 1, periodMs: 3_600_000 })
  way.release()
  await job.result()
  const picks = way.count('picks')
  const next = await submitter.jobs.submit('q', 'limited')
  await assert.rejects(next.result({ timeoutMs: 300 }), { code: 'JOB_TIMEOUT' })
  assert.deepEqual([ran, picks > 0], [['offered'], true])
})

test('an offered job that was cancelled does not run', { skip }, async (t) => {
  const { submitter, way, job, ran } = await heldOffer(t, 2)
  await job.cancel()
  way.release()
  await (await submitter.jobs.submit('q', 'next')).result()
  assert.deepEqual(ran, ['next'])
})

test('an offered job runs once, although another worker was faster', { skip }, async (t) => {
  const { submitter, way, job, ran } = await heldOffer(t, 2)
  submitter.jobs.work('q', ({ signal }) => aborted(signal))
  await reaches(job, 'running')
  way.release()
  await (await submitter.jobs.submit('q', 'next')).result()
  assert.deepEqual([ran, (await job.status()).worker], [['next'], submitter.id])
})
