// Which jobs travel to their worker while the keeper syncs them.

import assert from 'node:assert/strict'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { type TestContext, test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import type { JobOrder } from '../src/backend.ts'
import { keyedJobId } from '../src/job-rules.ts'
import type { Caller } from '../src/keeper/caller.ts'
import type { WorkerLink } from '../src/keeper/dispatcher.ts'
import { caller, keepers, linkOf, order, self, worker } from './keeper-scene.ts'

interface Terms {
  readonly syncMs?: number
  readonly link?: Partial<WorkerLink>
  readonly order?: Partial<JobOrder>
  readonly caller?: Caller
  readonly isFailing?: boolean
}

/** A keeper that has learnt the speed of its disk, and a worker with two slots. */
async function sceneOf(t: TestContext, terms: Terms = {}) {
  const events: string[] = []
  let [nowMs, isFailing] = [0, false]
  const sync = (): void => {
    if (isFailing) throw new Error('the disk is worn out')
    nowMs += terms.syncMs ?? 0.1
    events.push('synced')
  }
  t.mock.method(performance, 'now', () => nowMs)
  t.mock.method(fs, 'fdatasyncSync', sync)
  t.mock.method(fs, 'fdatasync', (_file: number, done: (error: null) => void) => {
    sync()
    queueMicrotask(() => done(null))
  })
  syncBuiltinESMExports()
  t.after(() => {
    t.mock.restoreAll()
    syncBuiltinESMExports()
  })
  const keeper = keepers(t).open()
  for (let i = 0; i < 20; i += 1) await keeper.submit(caller, order({ queue: 'other' }))
  const link = linkOf(({ input }) => events.push(`given${input.join('')}`))
  const revoke = () => void events.push('revoked')
  keeper.serve({ ...link, concurrency: 2, revoke, ...terms.link }, []).limit(2)
  await turn()
  events.length = 0
  isFailing = terms.isFailing === true
  return { keeper, events }
}

/** Returns what happens to one job. */
async function eventsOf(t: TestContext, terms: Terms = {}): Promise<string[]> {
  const { keeper, events } = await sceneOf(t, terms)
  await keeper.submit(terms.caller ?? caller, order({ attempts: 3, ...terms.order })).then(
    () => events.push('confirmed'),
    (error) => events.push(error.code),
  )
  await turn()
  return events
}

test('a new job leaves before its one sync, and is confirmed after it', async (t) => {
  assert.deepEqual(await eventsOf(t), ['given', 'synced', 'confirmed'])
})

test('its submitter learns that this sync has failed', async (t) => {
  assert.deepEqual(await eventsOf(t, { isFailing: true }), ['given', 'JOB_STORE'])
})

const waiting: Readonly<Record<string, Terms>> = {
  'on a slow disk': { syncMs: 5 },
  'with one attempt': { order: { attempts: 1 } },
  'with an affinity': { order: { lane: 1 } },
  'with an ordering key': { order: { orderingKey: 'account' } },
  'with an idempotency key': {
    order: { idempotencyKey: 'order', id: keyedJobId(self, 'work', 'order') },
  },
  'of another agent': { caller: { ...caller, agent: worker } },
  'for a worker of the keeper itself': { link: { agent: self } },
}
for (const [which, terms] of Object.entries(waiting))
  test(`a job ${which} leaves only after its sync`, async (t) => {
    const events = await eventsOf(t, terms)
    assert.deepEqual(
      events.filter((event) => event !== 'confirmed'),
      ['synced', 'given'],
    )
  })

test('no job overtakes one that has to wait for the sync', async (t) => {
  const { keeper, events } = await sceneOf(t)
  const orders = [1, 3].map((attempts) => order({ attempts, input: Uint8Array.of(attempts) }))
  await Promise.all(orders.map((one) => keeper.submit(caller, one)))
  await turn()
  assert.deepEqual(events, ['synced', 'given1', 'given3'])
})

test('no job overtakes the cancellation of another', async (t) => {
  const { keeper, events } = await sceneOf(t)
  const first = order({ attempts: 3 })
  await keeper.submit(caller, first)
  events.length = 0
  await Promise.all([
    keeper.act(caller, first.id, 'cancel'),
    keeper.submit(caller, order({ attempts: 3 })),
  ])
  await turn()
  assert.deepEqual(events, ['synced', 'revoked', 'given'])
})
