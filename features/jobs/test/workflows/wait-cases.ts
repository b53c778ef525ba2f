// Sleeps and messages. A title that names a report is about the fault that another system had there.

import assert from 'node:assert/strict'
import { aborted, reaches } from '@myelin/fixtures/jobs/job-scene'
import { eventually } from '@myelin/testkit'
import { describeWait } from '../../src/describe-wait.ts'
import { asleep, type Cases, hasSteps, range } from './cases.ts'

export const waitCases: Cases = {
  'waits that are over together end in the order of their calls': async ({ jobs, hand }) => {
    const sent = Promise.withResolvers<void>()
    hand.jobs.work('q', async ({ receive, sleep, submitter }) => {
      await sent.promise
      const vetoes = range(2).map((at) => receive(`${at}`, { type: 'veto', from: [submitter] }))
      return await Promise.race([...vetoes, sleep('grace', 0)])
    })
    const job = await jobs.submit('q')
    await reaches(job, 'running')
    await job.send('veto', 'stop').then(sent.resolve)
    assert.partialDeepStrictEqual(await job.result(), { value: 'stop' })
  },

  'a sleeping job holds no slot, and waking is no attempt': async ({ jobs, hand }) => {
    hand.jobs.work<number>('q', async ({ sleep, input, attempt }) => {
      await sleep('first', input)
      await sleep('second', new Date(0))
      return attempt
    })
    const long = await jobs.submit('q', 3_600_000)
    const short = await jobs.submit('q', 20, { attempts: 1, affinity: 'key' })
    assert.equal(await short.result(), 1)
    assert.partialDeepStrictEqual(await short.status(), { failures: 0, steps: 2 })
    await asleep(long)
    assert.match(describeWait(await long.status()), /it sleeps until 2/)
    assert.equal(await long.cancel(), true)
  },

  'no catch or finally runs for a sleep (aws-durable-execution-docs 131)': async ({
    jobs,
    hand,
  }) => {
    const seen: string[] = []
    hand.jobs.work('q', async ({ sleep, step, signal }) => {
      void aborted(signal).then(
        ({ code }) => seen.push(code) && step('late', () => seen.push('late')),
      )
      try {
        await sleep('nap', 1)
        seen.push('awake')
      } catch {
        seen.push('caught')
      } finally {
        await step('destroy', () => seen.push('destroyed'))
      }
    })
    await (await jobs.submit('q')).result()
    assert.deepEqual(seen, ['JOB_ASLEEP', 'awake', 'destroyed'])
  },

  'messages that come early are kept, in their order (inngest 1433)': async ({
    jobs,
    hand,
    submitter,
  }) => {
    const job = await jobs.submit('q')
    for (const text of ['one', 'two']) await (await jobs.get(job.id)).send('chat', text)
    hand.jobs.work('q', async ({ receive }) => {
      const all = []
      for (const at of range(3))
        all.push(await receive(`turn ${at}`, { type: 'chat', from: [submitter.id] }))
      return all
    })
    await asleep(job)
    assert.partialDeepStrictEqual(await job.status(), {
      state: 'delayed',
      dueMs: undefined,
      sleep: { messages: ['chat'] },
    })
    await job.send('other', 'never')
    await job.send('chat', 'three')
    assert.deepEqual(
      await job.result(),
      ['one', 'two', 'three'].map((value) => ({ value, from: submitter.id })),
    )
    await assert.rejects(job.send('chat'), { code: 'JOB_CONFLICT' })
  },

  'a message that comes while the job falls asleep wakes it': async ({ jobs, hand }) => {
    const sent = Promise.withResolvers<void>()
    hand.jobs.work('q', async ({ receive, submitter }) => {
      await sent.promise
      return (await receive('go', { from: [submitter] }))?.value
    })
    const job = await jobs.submit('q')
    await reaches(job, 'running')
    await job.send('go', 7).then(sent.resolve)
    assert.equal(await job.result(), 7)
  },

  'a timeout is stored like a result (absurd 96)': async ({ jobs, hand }) => {
    hand.jobs.work('q', async ({ receive, submitter }) => {
      const all = []
      for (const timeoutMs of [1, 2, 3_600_000])
        all.push(
          (await receive(`${timeoutMs}`, { type: 'go', timeoutMs, from: [submitter] }))?.value ??
            'none',
        )
      return all
    })
    const job = await jobs.submit('q')
    await hasSteps(job, 2)
    await job.send('go', 'late')
    assert.deepEqual(await job.result(), ['none', 'none', 'late'])
  },

  'only the current attempt decides a wait (dbos-transact-ts 1205)': async ({ jobs, hand }) => {
    const [begun, woken] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const got: unknown[] = []
    let runs = 0
    hand.jobs.work(
      'q',
      async ({ receive, submitter }) => {
        const isStale = ++runs === 1
        begun.resolve()
        if (isStale) await woken.promise
        const waiting = receive('go', { from: [submitter], timeoutMs: isStale ? 0 : 3_600_000 })
        got.push(
          await waiting.then(
            (one) => one?.value,
            () => 'refused',
          ),
        )
      },
      { concurrency: 2 },
    )
    const job = await jobs.submit('q')
    await begun.promise
    await job.cancel()
    await job.retry()
    await asleep(job).then(woken.resolve)
    await eventually(() => got.length === 1)
    await job.send('go', 'yes')
    await job.result()
    assert.deepEqual(got, ['refused', 'yes'])
  },

  'the message of an agent that the wait does not name is left aside with a note, and looked at again':
    async ({ jobs, hand }) => {
      const from = [hand.id]
      hand.jobs.work('q', ({ receive }) => receive('go', { from }))
      const job = await jobs.submit('q')
      await job.send('go')
      await asleep(job)
      assert.match((await job.status()).error ?? '', /"go" is from 12D3.* does not accept/)
      from.push((await job.status()).submitter)
      await job.result()
    },
}
