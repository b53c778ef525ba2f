// A keeper on virtual time: its time limits, its room, and failures of its store.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyBytes } from '@myelin/base'
import { Database } from '@myelin/storage'
import { eventually, SeededRandom } from '@myelin/testkit'
import type { Assignment, JobOrder, Report } from '../src/backend.ts'
import type { Caller } from '../src/keeper/caller.ts'
import { format } from '../src/keeper/job-schema.ts'
import type { Keeper } from '../src/keeper/keeper.ts'
import { workerLost } from '../src/keeper/leases.ts'
import { NameRows } from '../src/keeper/name-rows.ts'
import { batchPartsMax, labelledJobsMax, lentMemoryBytesMax } from '../src/limits.ts'
import { caller, keepers, linkOf, order, self, worker } from './keeper-scene.ts'

const faulty: Caller = { agent: self, reach: () => assert.fail('a fault of the file') }
const blank = { serial: 1, index: 0, parts: [], outcome: 'running' } as unknown as Report

async function begin(keeper: Keeper, terms: Partial<JobOrder> = {}) {
  const given = Promise.withResolvers<Assignment>()
  const registration = keeper.serve(linkOf(given.resolve), [])
  registration.limit(1)
  await keeper.submit(caller, order(terms))
  return { registration, hold: await given.promise }
}

test('labels outlast a restart, and are looked up only for a job that has some', async (t) => {
  const { open } = keepers(t)
  const [first, labels] = [open(), { shop: 'north' }]
  await first.submit(caller, order({ labels }))
  await first.close()
  const [keeper, given] = [open(), [] as Assignment[]]
  for (const terms of [{}, { labels }, {}]) await keeper.submit(caller, order(terms))
  const reads = t.mock.method(NameRows.prototype, 'of')
  keeper.serve({ ...linkOf((one) => given.push(one)), concurrency: 4 }, []).limit(4)
  await eventually(() => given.length === 4)
  assert.deepEqual(
    given.map((one) => one.labels),
    [labels, undefined, labels, undefined],
  )
  assert.equal(reads.mock.callCount(), 2)
})

test('a job keeps its labels behind more labelled jobs than a keeper remembers', {
  tags: ['slow'],
}, () => {
  using database = Database.open(':memory:', { access: 'one-writer', format })
  const labels = { shop: 'north' }
  const kept = [1, labelledJobsMax + 1, labelledJobsMax + 2]
  const names = new NameRows(database, (sql, row) => {
    if (kept.includes(row[0] as number)) database.run(sql, row)
  })
  for (let seq = 1; seq <= labelledJobsMax + 2; seq += 1) names.put(seq, { labels })
  for (const seq of kept) assert.deepEqual(names.labelsOf(seq), labels)
})

test('a worker that keeps connecting again does not outlast the time limit', async (t) => {
  const { clock, open } = keepers(t)
  const keeper = open()
  const { registration, hold } = await begin(keeper, { timeLimitMs: 1000 })
  registration.close(workerLost)
  for (let round = 0; round < 10; round += 1) {
    await clock.advance(500)
    keeper.serve(linkOf(), [hold]).close(workerLost)
  }
  assert.match((await keeper.act(caller, hold.id, 'status')).error ?? '', /time limit/)
})

test('a report that has waited for its keeper counts, although the time limit has passed', async (t) => {
  const { clock, open } = keepers(t)
  const first = open()
  const { hold } = await begin(first, { timeLimitMs: 1000 })
  await first.close()
  await clock.advance(10_000)
  const keeper = open()
  keeper.serve(linkOf(), [hold])
  await clock.advance(1000)
  await keeper.report(linkOf(), hold, { ...blank, outcome: 'refused', error: 'in time' })
  assert.equal((await keeper.act(caller, hold.id, 'status')).error, 'in time')
})

test('empty parts count against the room of the store', async (t) => {
  const keeper = keepers(t, 100_000).open()
  const { hold } = await begin(keeper)
  const parts = Array(batchPartsMax).fill(emptyBytes)
  const fill = async () => {
    for (let at = 0; at < 10; at += 1)
      await keeper.report(linkOf(), hold, {
        ...blank,
        serial: at + 1,
        index: at * parts.length,
        parts,
      })
  }
  await assert.rejects(fill(), { code: 'JOB_FULL' })
})

test('peers cannot fill the memory of an agent without a home', async (t) => {
  const keeper = keepers(t).open({ hasHome: false })
  const large = order({ input: new Uint8Array(lentMemoryBytesMax) })
  await assert.rejects(keeper.submit({ ...caller, agent: worker }, large), {
    code: 'JOB_FULL',
    message: /give it a home/,
  })
})

test('a change that was durable before a failure of the store does not hide it', async (t) => {
  const keeper = keepers(t).open()
  const first = order()
  await Promise.all([
    keeper.submit(caller, first),
    keeper
      .page(caller, { id: first.id, from: undefined })
      .then(() => assert.rejects(keeper.act(faulty, first.id, 'status'), { code: 'JOB_STORE' })),
    keeper.submit(caller, order()),
  ])
  await assert.rejects(keeper.submit(caller, order()), { code: 'JOB_STORE' })
})

test('a worker does not learn of a cancellation that the store then loses', async (t) => {
  const keeper = keepers(t).open()
  const { hold } = await begin(keeper)
  const calls = [
    keeper.act(caller, hold.id, 'cancel'),
    keeper.stored(linkOf(), { ...hold, index: 0 }),
    keeper.act(faulty, hold.id, 'status'),
  ]
  await Promise.all(calls.map((call) => assert.rejects(call, { code: 'JOB_STORE' })))
})

test('a worker that comes back gets its job again, unless another attempt has begun', async (t) => {
  const { clock, open } = keepers(t)
  const keeper = open()
  const { registration, hold } = await begin(keeper, { attempts: 5 })
  registration.close(workerLost)
  await clock.advance(5000)
  const again = keeper.serve(linkOf(), [hold])
  await keeper.report(linkOf(), hold, blank)
  again.close(workerLost)
  keeper.serve(linkOf(), []).limit(1)
  await clock.advance(5000)
  keeper.serve(linkOf(), [hold])
  await assert.rejects(keeper.report(linkOf(), hold, { ...blank, serial: 2 }), { code: 'JOB_LOST' })
})

test('a pause outlasts a restart, and a submitter deletes only its own jobs', async (t) => {
  const { open } = keepers(t)
  const [first, job] = [open(), order()]
  await first.setPaused(caller, 'work', true)
  await first.submit(caller, job)
  await first.close()
  const keeper = open()
  keeper.serve(linkOf(), []).limit(1)
  const other: Caller = { agent: worker, reach: () => 'own' }
  assert.equal(await keeper.delete(other, [{ id: job.id, state: 'waiting' }]), 0)
  assert.equal((await keeper.act(caller, job.id, 'status')).state, 'waiting')
})

test('jobs with and without keys start by priority and age', async (t) => {
  const keeper = keepers(t).open({ hasHome: false })
  const random = new SeededRandom(1)
  const orders = Array.from({ length: 200 }, () =>
    order({ lane: random.pick([0, 1, 1, random.between(2, 40)]), priority: random.between(0, 2) }),
  )
  await Promise.all(orders.map((one) => keeper.submit(caller, one)))
  const given: string[] = []
  const registration = keeper.serve({ ...linkOf(({ id }) => given.push(id)), concurrency: 200 }, [])
  for (let limit = 20; limit <= 200; limit += 20) {
    registration.limit(limit)
    await eventually(() => given.length === limit)
  }
  assert.deepEqual(
    given,
    orders.toSorted((a, b) => b.priority - a.priority).map(({ id }) => id),
  )
})

test('the time limit of an isolated job costs nothing before the job has begun', async (t) => {
  const { clock, open } = keepers(t)
  const keeper = open({ hasHome: false })
  const { registration, hold } = await begin(keeper, { attempts: 5, timeLimitMs: 5000 })
  registration.close(workerLost)
  keeper.serve(linkOf(), []).limit(1)
  await clock.advance(60_000)
  const { state, failures, losses } = await keeper.act(caller, hold.id, 'status')
  assert.deepEqual([state, failures, losses], ['waiting', 0, 1])
})

test('a job with a key overtakes those that the keeper has looked at, and a cancelled one stays out', async (t) => {
  const keeper = keepers(t).open({ hasHome: false })
  const given: string[] = []
  const registration = keeper.serve({ ...linkOf(({ id }) => given.push(id)), concurrency: 4 }, [])
  const [first, cancelled, last] = [order({ lane: 7 }), order({ lane: 7 }), order({ lane: 7 })]
  const urgent = order({ lane: 7, priority: 1 })
  const take = async (count: number) => {
    registration.limit(count)
    await eventually(() => given.length === count)
  }
  for (const one of [first, cancelled, last]) await keeper.submit(caller, one)
  await take(1)
  await keeper.submit(caller, urgent)
  await take(2)
  await keeper.act(caller, cancelled.id, 'cancel')
  await take(3)
  assert.deepEqual(given, [first.id, urgent.id, last.id])
})
