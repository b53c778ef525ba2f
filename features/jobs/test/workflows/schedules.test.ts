// A daily schedule at a keeper on virtual time. In 2027, Berlin skips 02:30 on 28 March, and has it twice on 31 October.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemRandom as random } from '@myelin/base/system'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import { AgentKeys } from '@myelin/identity'
import { VirtualClock } from '@myelin/testkit'
import { termsOf } from '../../src/job-order.ts'
import { keyedJobId } from '../../src/job-rules.ts'
import type { Caller } from '../../src/keeper/caller.ts'
import { Keeper } from '../../src/keeper/keeper.ts'

const slow = { tags: ['slow'] }
const self = AgentKeys.generate(random).agent
const caller: Caller = { agent: self, reach: () => 'all' }
const terms = { cron: '30 2 * * *', timeZone: 'Europe/Berlin', idempotencyKey: 'daily' }
const order = { ...termsOf('q', 0, terms), id: keyedJobId(self, 'q', 'daily'), keepMs: 1e10 }

/** Starts a keeper at each of these times in UTC, and submits the schedule. Returns those at which it has fired. */
async function firings(
  t: TestContext,
  times: readonly string[],
  { hasRight = true } = {},
): Promise<string[]> {
  const path = join(scene(t).folder, 'jobs.sqlite')
  const fired: string[] = []
  for (const time of times) {
    const clock = new VirtualClock(Date.parse(`2027-${time}Z`))
    const parts = { self, path, bytesMax: 2 ** 30, clock, random, logger: silentLogger }
    const keeper = new Keeper({
      ...parts,
      isRemoved: () => false,
      credentialsOf: () => ({}),
      maySubmit: () => hasRight,
      mayManage: () => true,
      waits: () => {},
    })
    await keeper.submit(caller, order)
    await clock.advance(1000)
    const filter = { queue: 'q', state: 'waiting', before: undefined, limit: 10 } as const
    for (const { id } of await keeper.list(caller, filter)) {
      fired.push(time)
      await keeper.act(caller, id, 'cancel')
    }
    await keeper.close()
  }
  return fired
}

const nights = (...days: string[]): string[] =>
  days.flatMap((day) =>
    ['00:29', '00:30', '00:30', '01:10', '01:30', '01:30', '02:30'].map((at) => `${day}T${at}`),
  )

test('it fires once a day across restarts when summer time begins', slow, async (t) => {
  assert.deepEqual(await firings(t, nights('03-27', '03-28', '03-29')), [
    '03-27T01:30',
    '03-28T01:30',
    '03-29T00:30',
  ])
})

test('it fires once a day across restarts when summer time ends', slow, async (t) => {
  assert.deepEqual(await firings(t, nights('10-30', '10-31', '11-01')), [
    '10-30T00:30',
    '10-31T00:30',
    '11-01T01:30',
  ])
  for (const day of ['10-31', '10-29'])
    assert.deepEqual(await firings(t, [`${day}T00:00`, '10-31T01:10', '10-31T01:30']), [
      '10-31T01:10',
    ])
})

test('all missed times together are made up for once', slow, async (t) => {
  assert.deepEqual(await firings(t, ['06-01T00:00', '06-09T12:00', '06-09T12:01', '06-10T00:30']), [
    '06-09T12:00',
    '06-10T00:30',
  ])
})

test('it starts nothing after its submitter has lost the right', slow, async (t) => {
  assert.deepEqual(await firings(t, nights('06-01'), { hasRight: false }), [])
})
