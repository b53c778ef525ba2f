// Child jobs. A title that names a report is about the fault that another system had there.

import assert from 'node:assert/strict'
import { aborted } from '@myelin/fixtures/jobs/job-scene'
import { Refusal } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { type Agents, asleep, type Cases, hasSteps, range } from './cases.ts'

const counts = (jobs: Agents['jobs'], state: 'done' | 'dead' | 'cancelled', count: number) =>
  eventually(async () => (await jobs.list({ state })).length === count, {
    what: `${count} ${state}`,
  })

export const childCases: Cases = {
  'a tree three deep finishes on one slot, and each child starts once': async ({
    jobs,
    hand,
    submitter,
  }) => {
    let leaves = 0
    hand.jobs.work<number>('q', async ({ input, child }) => {
      if (input === 0) return ++leaves && 1
      const [a = 0, b = 0] = await Promise.all(
        range(2).map((at) => child<number>(`${at}`, 'q', input - 1)),
      )
      return a + b
    })
    const root = await jobs.submit('q', 3)
    assert.deepEqual([await root.result(), leaves], [8, 8])
    const all = await jobs.list()
    assert.deepEqual(
      all.map((one) => one.submitter),
      Array(15).fill(submitter.id),
    )
    assert.equal(all.filter(({ parent }) => parent === root.id).length, 2)
  },

  'a child that ends while its parent falls asleep wakes it (pgtask 23)': async ({
    jobs,
    hand,
  }) => {
    hand.jobs.work('leaf', () => 7)
    hand.jobs.work('q', ({ child, step }) =>
      Promise.all([child('a', 'leaf'), step('slow', () => counts(jobs, 'done', 1))]),
    )
    assert.deepEqual(await (await jobs.submit('q')).result(), [7, true])
  },

  'cancelling a job cancels its descendants': async ({ jobs, hand }) => {
    const begun = Promise.withResolvers<AbortSignal>()
    hand.jobs.work<number>('q', ({ input, child, signal }) => {
      if (input > 0) return child('a', 'q', input - 1)
      begun.resolve(signal)
      return aborted(signal)
    })
    const root = await jobs.submit('q', 2)
    const signal = await begun.promise
    await root.cancel()
    assert.equal((await aborted(signal)).code, 'JOB_CANCELLED')
    await counts(jobs, 'cancelled', 3)
  },

  'a child that has lost a race is aborted when its parent ends': async ({ jobs, hand }) => {
    const begun = Promise.withResolvers<AbortSignal>()
    hand.jobs.work('leaf', ({ signal }) => {
      begun.resolve(signal)
      return aborted(signal)
    })
    hand.jobs.work('q', ({ child, step }) =>
      Promise.race([child('a', 'leaf'), step('b', () => begun.promise.then(() => 1))]),
    )
    await (await jobs.submit('q')).result()
    assert.equal((await aborted(await begun.promise)).code, 'JOB_CANCELLED')
  },

  'a parent keeps the result of a deleted child, and learns of one that never ran': async ({
    jobs,
    hand,
  }) => {
    hand.jobs.work('leaf', () => 'x'.repeat(5000))
    hand.jobs.work('q', async ({ child }) => [
      (await child<string>('a', 'leaf')).length,
      await child('b', 'unserved').catch(({ code }) => code),
    ])
    const job = await jobs.submit('q')
    await hasSteps(job, 1)
    await asleep(job)
    assert.equal(await jobs.delete({ queue: 'leaf' }), 1)
    assert.equal(await jobs.delete({ queue: 'unserved', state: 'waiting' }), 1)
    assert.deepEqual(await job.result(), [5000, 'JOB_CANCELLED'])
  },

  'children that return nothing give a list of null': async ({ jobs, hand }) => {
    hand.jobs.work('q', ({ child, input }) => input && Promise.all([child('a', 'q')]))
    assert.deepEqual(await (await jobs.submit('q', true)).result(), [null])
  },

  'the failure of a deep child keeps its cause': async ({ jobs, hand }) => {
    hand.jobs.work<number>('q', ({ child, input }) =>
      input > 0
        ? child('n'.repeat(128), 'q', input - 1, { attempts: 1 })
        : assert.fail('the cause'),
    )
    await assert.rejects((await jobs.submit('q', 12, { attempts: 1 })).result(), /the cause$/)
  },

  'a retry starts a child again that had failed before it was awaited': async ({ jobs, hand }) => {
    let calls = 0
    hand.jobs.work('flaky', () => ++calls > 1 || Promise.reject(new Refusal('no luck')))
    hand.jobs.work('q', async ({ child, step, sleep }) => {
      const late = child('late', 'flaky')
      await step('slow', () => counts(jobs, 'dead', 1))
      for (const at of range(3)) await sleep(`${at}`, 0)
      return await late
    })
    const job = await jobs.submit('q', 0, { attempts: 1 })
    await assert.rejects(job.result(), /no luck/)
    await job.retry()
    assert.equal(await job.result(), true)
  },

  'a retry of a dead parent starts those children again that have not succeeded': async ({
    jobs,
    hand,
  }) => {
    const calls: string[] = []
    hand.jobs.work<string>('leaf', ({ input }) => {
      if (calls.push(input) === 2) throw new Refusal('no luck')
      return input
    })
    hand.jobs.work('q', async ({ child }) => [
      await child('a', 'leaf', 'a'),
      ...(await Promise.all([child('b', 'leaf', 'b'), child('c', 'later')])),
    ])
    const job = await jobs.submit('q', 0, { attempts: 2, backoffMs: 0 })
    await assert.rejects(job.result(), /the child "b" .* no luck/)
    await counts(jobs, 'cancelled', 1)
    hand.jobs.work('later', () => 'c')
    await job.retry()
    assert.deepEqual(
      [await job.result(), calls],
      [
        ['a', 'b', 'c'],
        ['a', 'b', 'b'],
      ],
    )
  },
}
