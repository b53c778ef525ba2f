// Rate limits, ordering keys and schedules.

import assert from 'node:assert/strict'
import { aborted, reaches, served } from '@myelin/fixtures/jobs/job-scene'
import { type Job, Refusal } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { describeWait } from '../../src/describe-wait.ts'
import { asleep, type Cases, range } from './cases.ts'

const orderingKey = 'chat 1'

export const queueCases: Cases = {
  'ten workers keep one rate limit': async ({ jobs, manager, worker, submitter }) => {
    const rateLimit = { starts: 7, periodMs: 3_600_000 }
    let starts = 0
    for (const _ of range(10)) (await worker()).jobs.work('q', () => ++starts, { concurrency: 2 })
    await served(submitter, 10)
    await manager.jobs.setRateLimit('q', rateLimit)
    const all = await Promise.all(range(40).map(() => jobs.submit('q')))
    const hasDone = async (count: number) => {
      await eventually(async () => ((await jobs.queues())[0]?.done ?? 0) >= count)
      assert.partialDeepStrictEqual(await jobs.queues(), [{ done: count, waiting: 40 - count }])
      assert.equal(starts, count)
    }
    await hasDone(7)
    assert.deepEqual((await jobs.queues())[0]?.rateLimit, rateLimit)
    await manager.jobs.setRateLimit('q', { ...rateLimit, starts: 10 })
    await hasDone(10)
    await manager.jobs.setRateLimit('q', null)
    await Promise.all(all.map((job) => job.result()))
    assert.equal((await jobs.queues())[0]?.rateLimit, undefined)
  },

  'a rate limit renews itself, and counts wake-ups': async ({ jobs, manager, hand }) => {
    await manager.jobs.setRateLimit('q', { starts: 1, periodMs: 200 })
    hand.jobs.work('q', async ({ sleep }) => {
      for (const at of range(3)) await sleep(`${at}`, 0)
    })
    const job = await jobs.submit('q')
    await job.result()
    const { createdMs, startedMs = 0 } = await job.status()
    assert.ok(startedMs - createdMs > 400)
    for (const limit of [undefined, { starts: 1 }, { starts: 0, periodMs: 100 }])
      await assert.rejects(manager.jobs.setRateLimit('q', limit as never), { code: 'JOB_INPUT' })
    if (manager.jobs !== jobs)
      await assert.rejects(jobs.setRateLimit('q', null), { code: 'JOB_FORBIDDEN' })
  },

  'jobs with one key run in order, whatever their priorities, delays and failures': async ({
    jobs,
    hand,
    worker,
  }) => {
    const seen: number[] = []
    for (const one of [hand, await worker()])
      one.jobs.work<number>(
        'q',
        ({ input, attempt }) => {
          seen.push(input)
          if (input === 3) throw new Refusal('never')
          if (input === 1 && attempt === 1) throw new Error('not yet')
        },
        { concurrency: 4 },
      )
    const all: Job[] = []
    for (const at of range(6))
      all.push(
        await jobs.submit('q', at, {
          orderingKey,
          priority: at,
          backoffMs: 20,
          delayMs: at === 0 ? 100 : 0,
        }),
      )
    await all.at(-1)?.result()
    assert.deepEqual(seen, [0, 1, 1, 2, 3, 4, 5])
  },

  'a sleeping job keeps its key, and a retried one goes to the back': async ({ jobs, hand }) => {
    const seen: string[] = []
    hand.jobs.work<string>('q', ({ input, receive }) =>
      input === 'sleeper' ? receive('go') : seen.push(input),
    )
    const submit = (input: string) => jobs.submit('q', input, { orderingKey })
    const [sleeper, retried, deleted, last] = [
      await submit('sleeper'),
      await submit('retried'),
      await submit('deleted'),
      await submit('last'),
    ]
    await asleep(sleeper)
    await retried.cancel()
    await retried.retry()
    await deleted.delete()
    await last.send('go')
    await (await jobs.submit('q', 'other', { orderingKey: 'chat 2' })).result()
    assert.partialDeepStrictEqual(await last.status(), { state: 'delayed', isBlocked: true })
    await sleeper.cancel()
    await retried.result()
    assert.deepEqual(seen, ['other', 'last', 'retried'])
  },

  'two agents that submit with one key at once never have two jobs running': async ({
    jobs,
    hand,
  }) => {
    const running = new Set<string>()
    hand.jobs.work(
      'q',
      async ({ id, save }) => {
        const { size } = running.add(id)
        await save(1)
        return running.delete(id) && size
      },
      { concurrency: 8 },
    )
    const run = async (at: number) =>
      await (await (at % 2 ? jobs : hand.jobs).submit('q', at, { orderingKey })).result()
    assert.deepEqual(await Promise.all(range(20).map(run)), Array(20).fill(1))
  },

  'children with one key run in order, and none may have the key of an ancestor': async ({
    jobs,
    hand,
  }) => {
    let count = 0
    hand.jobs.work('leaf', () => count++, { concurrency: 4 })
    hand.jobs.work('middle', ({ child }) => child('a', 'q', 0, { orderingKey }))
    hand.jobs.work('q', async ({ child }) => [
      await Promise.all(
        range(4).map((at) => child(`${at}`, 'leaf', 0, { orderingKey, priority: at })),
      ),
      await child('b', 'middle').catch(({ message }) => /key of an ancestor/.test(message)),
    ])
    assert.deepEqual(await (await jobs.submit('q', 0, { orderingKey })).result(), [range(4), true])
  },

  'a schedule starts one child at a time until it is deleted': async ({
    jobs,
    hand,
    submitter,
  }) => {
    const seen: unknown[] = []
    const input = 'x'.repeat(2000)
    const terms = { cron: '* * * * * *', idempotencyKey: 'tick' }
    hand.jobs.work(
      'q',
      (job) => seen.push([job.input, job.submitter]) === 1 || aborted(job.signal),
      { concurrency: 4 },
    )
    const schedule = await jobs.submit('q', input, terms)
    assert.equal((await jobs.submit('q', input, terms)).id, schedule.id)
    await eventually(() => seen.length === 2)
    const { dueMs = 0 } = await schedule.status()
    await eventually(async () => (await schedule.status()).dueMs !== dueMs)
    const children = (await jobs.list()).filter(({ parent }) => parent === schedule.id)
    assert.deepEqual([children.length, seen], [2, Array(2).fill([input, submitter.id])])
    await schedule.delete()
    await reaches(await jobs.get(children[0]?.id ?? ''), 'cancelled')
  },

  'a schedule that is malformed or differs from the stored one is refused': async ({ jobs }) => {
    const terms = { cron: '0 0 29 2 *', timeZone: 'Europe/Berlin', idempotencyKey: 'leap' }
    for (const wrong of [
      { cron: '61 * * * *' },
      { cron: '0 0 30 2 *' },
      { cron: '* *' },
      { cron: undefined },
      { timeZone: 'local' },
      { idempotencyKey: undefined },
      { orderingKey },
    ])
      await assert.rejects(jobs.submit('q', 0, { ...terms, ...wrong }), { code: 'JOB_INPUT' })
    const schedule = await jobs.submit('q', 0, terms)
    for (const other of [{ timeZone: 'UTC' }, { attempts: 1 }, { priority: 1 }, { timeLimitMs: 9 }])
      await assert.rejects(jobs.submit('q', 0, { ...terms, ...other }), {
        code: 'JOB_CONFLICT',
      })
    await schedule.cancel()
    // Otherwise a program that submits it at each start would turn it on again.
    const { expiresMs = 0, createdMs } = await schedule.status()
    assert.ok(expiresMs - createdMs > 3650 * 86_400_000)
    await schedule.retry()
    assert.match(describeWait(await schedule.status()), /next at \d+-02-28T23:00:00/)
  },
}
