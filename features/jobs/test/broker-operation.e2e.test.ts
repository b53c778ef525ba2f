// What the operator of a broker sees of its queues, and what a fleet asks of the server.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { natsConsumers, padNatsRecords } from '@myelin/fixtures/jobs/broker-insides'
import { brokerScene, nats, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { aborted, reaches, served } from '@myelin/fixtures/jobs/job-scene'
import { faultyLink } from '@myelin/fixtures/networks/faulty-link'
import { natsServer } from '@myelin/fixtures/servers/servers'
import { eventually } from '@myelin/testkit'
import { runnerOf } from '../../../runtime/agent/src/features/agent-features.ts'
import { monitoredJobsMax } from '../src/brokers/limits.ts'

const servers = { Redis: await sharedServer(redis), NATS: await sharedServer(nats) }

for (const { name, skip } of [redis, nats]) {
  test(`${name}: an agent that only watches shows the backlog, its age and dead jobs`, {
    skip,
  }, async (t) => {
    const {
      submitter: { jobs },
      boot,
      settings,
    } = await brokerScene(t, servers[name].url)
    jobs.work('q', () => Promise.reject(new Error('no paper')))
    const dead = await jobs.submit('q', 0, { attempts: 1 })
    await reaches(dead, 'dead')
    const startMs = Date.now()
    await jobs.submit('idle')
    await sleep(1300)
    await jobs.submit('idle')
    const watcher = await boot('watcher', { jobs: settings })
    await eventually(async () =>
      /without a worker in .."?idle/.test(JSON.stringify(await watcher.health())),
    )
    const text = watcher.metrics.text()
    assert.match(text, /^myelin_jobs\{queue="idle",state="waiting"\} 2$/m)
    assert.match(text, /^myelin_jobs\{queue="q",state="dead"\} 1$/m)
    assert.match(text, /^myelin_job_workers\{queue="q"\} 1$/m)
    assert.match(text, /^myelin_job_oldest_seconds\{queue="q"\} 0$/m)
    const seconds = Number(/oldest_seconds\{queue="idle"\} (.*)/.exec(text)?.[1])
    assert.ok(seconds >= 1 && seconds < (Date.now() - startMs) / 1000 + 1, `${seconds}`)
    const [section] = await runnerOf(watcher).dashboard(() => 'ann')
    const [queues, , deadJobs] = section?.tables.map(({ rows }) => rows.map(({ key }) => key)) ?? []
    assert.deepEqual([queues, deadJobs], [['idle', 'q'], [dead.id]])
  })

  test(`${name}: a burst reaches every idle worker`, { skip }, async (t) => {
    const { submitter, worker } = await brokerScene(t, servers[name].url)
    for (let n = 0; n < 6; n++) (await worker()).jobs.work('q', ({ signal }) => aborted(signal))
    await served(submitter, 6)
    const all = await Promise.all(Array.from({ length: 6 }, () => submitter.jobs.submit('q')))
    for (const job of all) await reaches(job, 'running')
  })

  test(`${name}: a job runs although the worker that is woken for it hangs`, {
    skip,
  }, async (t) => {
    const { submitter, worker, settings } = await brokerScene(t, servers[name].url)
    using link = await faultyLink(servers[name].url)
    const at = settings.at.replace(new URL(servers[name].url).host, link.host)
    const hanging = await worker(['worker'], { at, leaseMs: 3_600_000 })
    for (let n = 0; n < 5; n++) hanging.jobs.work('q', () => 'hanging')
    submitter.jobs.work('q', () => 'sound')
    await served(submitter, 6)
    link.stall('requests')
    for (let n = 0; n < 3; n++)
      assert.equal(await (await submitter.jobs.submit('q')).result(), 'sound')
  })

  test(`${name}: a delay ends after its submitter has gone`, { skip }, async (t) => {
    const { submitter, worker } = await brokerScene(t, servers[name].url)
    const { jobs } = await worker()
    jobs.work('q', () => 'late')
    const { id } = await submitter.jobs.submit('q', 0, { delayMs: 2500 })
    await submitter.close()
    assert.equal(await (await jobs.get(id)).result(), 'late')
  })
}

test('NATS: consumers do not grow with keys, submitters or priorities', {
  skip: nats.skip,
}, async (t) => {
  const { submitter: host, worker: guest, settings } = await brokerScene(t, servers.NATS.url)
  host.jobs.work('q', ({ input }) => input, { concurrency: 8 })
  for (let round = 0; round < 4; round++) {
    const { jobs } = await guest(['member'])
    const all = Array.from({ length: 60 }, async (_, n) => {
      const terms = [{}, { affinity: `user ${n}` }, { priority: 100 + n }][n % 3]
      assert.equal(await (await jobs.submit('q', n, terms)).result(), n)
    })
    await Promise.all(all)
  }
  // One is for the jobs without a key, and one for their expiry.
  assert.ok((await natsConsumers(settings.at)).length <= 2)
})

test('NATS: an idle worker does not go through the jobs that expire next week', {
  skip: nats.skip,
}, async (t) => {
  const { submitter, worker, settings } = await brokerScene(t, servers.NATS.url)
  submitter.jobs.work('q', () => 1)
  for (let n = 0; n < 60; n++) await (await submitter.jobs.submit('q', n)).result()
  // An agent looks for expired jobs when it begins to work.
  await (await worker()).jobs.work('q', () => 1).ready
  const putOff = async () =>
    Math.max(...(await natsConsumers(settings.at)).map((one) => one.num_ack_pending))
  await eventually(async () => (await putOff()) > 0)
  await sleep(500)
  assert.ok((await putOff()) < 16, `${await putOff()} tickets were put off`)
})

test('NATS: jobs run, wait and are retried within tight limits, and health names the one that refuses', {
  skip: nats.skip,
}, async (t) => {
  const account =
    'accounts { A { jetstream { max_consumers: 1 }, users: [{ user: u, password: p }] } }'
  const settings = `max_payload: 32768\n${account}\nno_auth_user: u`
  await using server = await natsServer(
    undefined,
    settings,
    'limits { max_ack_pending: 5, max_request_batch: 3 }',
  )
  const { submitter } = await brokerScene(t, server.url)
  const input = 'x'.repeat(100_000)
  const all = ['a', 'b', 'c'].flatMap((queue) => {
    submitter.jobs.work(queue, (job) => (job.attempt === 1 ? assert.fail('once') : job.input), {
      concurrency: 8,
    })
    return Array.from({ length: 8 }, () => submitter.jobs.submit(queue, input, { backoffMs: 50 }))
  })
  for (const job of await Promise.all(all)) assert.equal(await job.result(), input)
  assert.match(JSON.stringify(await submitter.health()), /max_consumers/)
})

test('NATS: monitors see the backlog when the jobs are too many to count', {
  skip: nats.skip,
}, async (t) => {
  const { submitter, settings } = await brokerScene(t, servers.NATS.url)
  for (const affinity of [undefined, 'a', 'b'])
    await submitter.jobs.submit('büro.q', 0, { affinity })
  await padNatsRecords(settings.at, monitoredJobsMax)
  await eventually(async () =>
    /: 3 waiting, 0 running[;"]/.test(JSON.stringify(await submitter.health())),
  )
  const text = submitter.metrics.text()
  assert.match(text, /^myelin_jobs\{queue="büro.q",state="waiting"\} 3$/m)
  assert.ok(Number(/oldest_seconds\{queue="büro.q"\} (.*)/.exec(text)?.[1]) > 0)
  assert.doesNotMatch(text, /state="done"/)
})
