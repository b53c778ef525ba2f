// Workflows in Redis and NATS when an agent stops between two writes, the clocks change, or a record is forged.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { BrokerKey } from '@myelin/engines/brokers'
import { insidesOf } from '@myelin/fixtures/jobs/broker-insides'
import { brokerScene, nats, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import type { NodeAgent, RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { DueJobSweeper } from '../../src/brokers/due-job-sweeper.ts'
import { type JobRecord, recordField } from '../../src/brokers/job-record.ts'
import { NatsBroker } from '../../src/brokers/nats-broker.ts'
import { RecordStore } from '../../src/brokers/record-store.ts'
import { RedisBroker } from '../../src/brokers/redis-broker.ts'
import { WorkerRegistry } from '../../src/brokers/worker-registry.ts'
import { jobError } from '../../src/errors.ts'
import { decodeField, encodeField } from '../../src/rpc/fields.ts'
import { asleep } from './cases.ts'

/** Lets no child be written until an agent has tried it and has stopped. */
async function stopAtChild(t: TestContext, agent: NodeAgent, begin: () => unknown) {
  const { write } = RecordStore.prototype
  const tried = Promise.withResolvers<string>()
  const { mock } = t.mock.method(
    RecordStore.prototype,
    'write',
    function (this: RecordStore, change: Parameters<typeof write>[0]) {
      if (change.record.entry.journal?.parent === undefined) return write.call(this, change)
      tried.resolve(change.record.entry.id)
      return Promise.reject(jobError('JOB_UNREACHABLE', 'planned'))
    },
  )
  Promise.resolve(begin()).catch(() => {})
  const id = await tried.promise
  await agent.close({ drainMs: 0 })
  mock.restore()
  return id
}

const parent = ({ child }: RunningJob) => child('a', 'leaf')
const servers = await Promise.all(
  [redis, nats].map(async (kind) => ({ ...kind, server: await sharedServer(kind) })),
)

for (const { name, skip, server } of servers) {
  test(`${name}: the next worker starts a child that the last has only noted`, {
    skip,
  }, async (t) => {
    const { submitter, worker } = await brokerScene(t, server.url)
    const [job, hand] = [await submitter.jobs.submit('q'), await worker(['member'])]
    const id = await stopAtChild(t, hand, () => hand.jobs.work('q', parent))
    submitter.jobs.work('q', parent)
    submitter.jobs.work('leaf', (leaf) => leaf.id)
    assert.equal(await job.result(), id)
  })

  test(`${name}: another agent starts the child that a schedule has only noted`, {
    skip,
  }, async (t) => {
    const { submitter, worker } = await brokerScene(t, server.url)
    const first = await worker(['member'])
    const terms = { cron: '* * * * * *', idempotencyKey: 'tick' }
    const id = await stopAtChild(t, first, () => first.jobs.submit('q', 0, terms))
    assert.equal(await new Promise((ran) => submitter.jobs.work('q', (job) => ran(job.id))), id)
  })

  test(`${name}: another agent cancels the children of a job that has ended`, {
    skip,
  }, async (t) => {
    const { submitter, worker } = await brokerScene(t, server.url)
    const first = await worker(['member'])
    first.jobs.work('q', parent)
    const job = await first.jobs.submit('q')
    await asleep(job)
    const child = await submitter.jobs.get(await stopAtChild(t, first, () => job.cancel()))
    await assert.rejects(child.result(), { code: 'JOB_CANCELLED' })
  })

  // In 2025, Berlin skipped 02:30 on 30 March, and had it twice on 26 October. The times are in UTC.
  for (const [day, fires, next] of [
    ['03-30', '01:30', '03-31T00:30'],
    ['10-26', '00:30', '10-27T01:30'],
  ])
    test(`${name}: a schedule at 02:30 fires once across restarts on 2025-${day}`, {
      skip,
    }, async (t) => {
      const { boot, folder, settings } = await brokerScene(t, server.url)
      const terms = { cron: '30 2 * * *', timeZone: 'Europe/Berlin', idempotencyKey: 'daily' }
      const timeOf = (text: unknown) => Date.parse(`2025-${text}Z`)
      let nowMs = 0
      for (const { prototype } of [RedisBroker, NatsBroker])
        t.mock.method(prototype, 'time', async () => nowMs)
      const visit = async (time: unknown, due: unknown, runs: number) => {
        nowMs = timeOf(`${day}T${time}`)
        await using agent = await boot('solo', { home: `${folder}/solo`, jobs: settings })
        agent.jobs.work('q', () => {})
        const schedule = await agent.jobs.submit('q', 0, terms)
        await eventually(async () => (await schedule.status()).dueMs === timeOf(due))
        await eventually(async () => (await agent.jobs.list({ state: 'done' })).length === runs)
      }
      // The server would put the job back by its own clock, which does not jump.
      const { mock } = t.mock.method(DueJobSweeper.prototype, 'sweepAt', () => {})
      await visit('00:00', `${day}T${fires}`, 0)
      mock.restore()
      for (const time of [fires, '01:30', '02:30']) await visit(time, next, 1)
    })

  test(`${name}: an approval that a holder of the key has copied or signed does not count`, {
    skip,
  }, async (t) => {
    const { submitter, worker, settings, space } = await brokerScene(t, server.url)
    const key = await BrokerKey.read(settings.keyFile, space, 'jobs')
    await using insides = await insidesOf(settings.at)
    const [job, other] = [await submitter.jobs.submit('q'), await submitter.jobs.submit('q')]
    const read = async (id: string) => {
      const at = key.nameOf(`job ${id}`)
      const plain = key.open(`record ${at}`, await insides.get(`job.${at}`)) as Uint8Array
      return { at, record: decodeField(recordField, plain) as JobRecord }
    }
    for (const type of ['approval', 'remark', 'a', 'b']) await job.send(type, 'first')
    await other.send('approval', 'other')
    const { at, record } = await read(job.id)
    // Each message follows the note about its sender.
    const [note, own, , remark] = record.tail.entries
    const copies = [own, own, remark, (await read(other.id)).record.tail.entries[1]]
    record.tail = {
      ...record.tail,
      entries: copies.flatMap((one) => [note, { ...one, name: 'approval' }] as never[]),
    }
    await insides.put(
      `job.${at}`,
      Buffer.from(key.seal(`record ${at}`, encodeField(recordField, record))),
    )
    const liar = await worker(['coordinator'])
    await (await liar.jobs.get(job.id)).send('approval', 'a lie')
    await job.send('approval', 'second')
    submitter.jobs.work('q', ({ receive }) =>
      Promise.all(
        ['1', '2'].map(async (wait) => (await receive(wait, { type: 'approval' }))?.value),
      ),
    )
    assert.deepEqual(await job.result(), ['first', 'second'])
    // The worker cannot tell this from the job of another whose order the liar has signed anew.
    const taken = await liar.jobs.submit('q')
    await taken.send('approval', 'a lie')
    await eventually(async () => /does not accept/.test(`${(await taken.status()).error}`))
  })

  test(`${name}: a rate limit that is set during its removal holds`, { skip }, async (t) => {
    const { jobs } = (await brokerScene(t, server.url)).submitter
    const limit = { starts: 1, periodMs: 3_600_000 }
    const { mock } = t.mock.method(WorkerRegistry.prototype, 'setFlag')
    mock.mockImplementationOnce(async function (this: WorkerRegistry, flag, isSet) {
      mock.restore()
      await jobs.setRateLimit('q', limit)
      await this.setFlag(flag, isSet)
    })
    await jobs.setRateLimit('q', null)
    assert.partialDeepStrictEqual(await jobs.queues(), [{ rateLimit: limit }])
  })
}
