// Cleaning up after a cancellation or a failure, and retries from a step.

import assert from 'node:assert/strict'
import { aborted, reaches } from '@myelin/fixtures/jobs/job-scene'
import type { RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { asleep, type Cases, hasSteps, quickly, range } from './cases.ts'

const isCleanUp = { isCleanUp: true }
const cleansUp = { cleansUp: true }

export const cleanUpCases: Cases = {
  'a job that is cancelled in a sleep or in a step cleans up, and runs no other step': async ({
    jobs,
    hand,
  }) => {
    const ran: string[] = []
    const handler = async ({ step, receive, input, signal }: RunningJob) => {
      await step('rent', () => ran.push('rent'))
      try {
        for (const at of range(3))
          await (input
            ? receive(`${at}`)
            : step(`${at}`, () => ran.push('model') && aborted(signal).then(() => assert.fail()))
          ).catch(() => {})
      } finally {
        await step('free', ({ signal }) => ran.push(`free ${signal.aborted}`), isCleanUp)
      }
    }
    hand.jobs.work('q', handler, { cleansUp: true })
    for (const isWaiting of [true, false]) {
      const job = await jobs.submit('q', isWaiting)
      await (isWaiting ? asleep(job) : eventually(() => ran.includes('model')))
      assert.equal(await job.cancel(), true)
      await assert.rejects(job.result(), { code: 'JOB_CANCELLED' })
      assert.deepEqual(ran.splice(0), ['rent', ...(isWaiting ? [] : ['model']), 'free false'])
    }
  },

  'a job that has cleaned up after a lasting failure is retried from a step': async ({
    jobs,
    hand,
  }) => {
    const ran: string[] = []
    hand.jobs.work<number>('leaf', () => ran.push('child'))
    hand.jobs.work('q', async ({ step, child }) => {
      await step('plan', () => ran.push('plan'))
      await step('rent', () => ran.push('rent'))
      try {
        await child('warm up', 'leaf')
        await step('model', () => assert.ok(ran.includes('free')), { attempts: 2 })
      } finally {
        await step('free', () => ran.push('free'))
      }
    })
    const job = await jobs.submit('q', 0, quickly)
    await assert.rejects(job.result(), /retry the job from a step$/)
    await assert.rejects(job.retry({ from: 'rnet' }), { code: 'JOB_CONFLICT', message: /"rnet"/ })
    await job.retry({ from: 'rent' })
    await job.result()
    assert.deepEqual(ran, ['plan', 'rent', 'child', 'free', 'rent', 'child', 'free'])
  },

  'a retry from a wait asks again, and only for a job that has ended': async ({ jobs, hand }) => {
    hand.jobs.work('q', async ({ receive, submitter }) => {
      const answer = await receive<string>('amount', { from: [submitter] })
      return BigInt(`${answer?.value}`) > 0
    })
    const job = await jobs.submit('q', 0, { attempts: 1 })
    await asleep(job)
    await assert.rejects(job.retry({ from: 'amount' }), /cancel it first/)
    await job.send('amount', 'ten')
    await reaches(job, 'dead')
    await job.retry({ from: 'amount' })
    await asleep(job)
    await job.answer('amount', '10')
    assert.equal(await job.result(), true)
  },

  'no attempt goes on in a block that has cleaned up, but other branches do': async ({
    jobs,
    hand,
  }) => {
    const ran: string[] = []
    const handler = async ({ step, attempt, input }: RunningJob) => {
      const rented = async () => {
        await step('rent', () => ran.push('rent'))
        try {
          if (input === 'inside' && !ran.includes('free')) throw new Error('a bug')
          await step('use', () => ran.push('use'))
        } finally {
          await step('free', () => ran.push('free'), isCleanUp)
        }
      }
      await Promise.all([
        input === 'beside' && attempt > 1 && step('other', () => ran.push('other')),
        rented(),
      ])
      if (input === 'beside' && attempt === 1) throw new Error('a bug')
    }
    hand.jobs.work('q', handler, cleansUp)
    const job = await jobs.submit('q', 'inside', quickly)
    await assert.rejects(job.result(), /"free" has cleaned up in an earlier run/)
    await job.retry({ from: 'rent' })
    await job.result()
    assert.deepEqual(ran.splice(0), ['rent', 'free', 'rent', 'use', 'free'])
    await (await jobs.submit('q', 'beside', quickly)).result()
    assert.deepEqual(ran, ['rent', 'use', 'free', 'other'])
  },

  'a retry from a step opens the earlier waits that a cancellation has ended': async ({
    jobs,
    hand,
  }) => {
    const handler = async ({ step, receive, submitter }: RunningJob) => {
      const stop = receive('stop', { from: [submitter] }).catch(() => 'cancelled')
      await step('rent', () => 1)
      return await Promise.race([stop, receive('task')]).finally(() =>
        step('free', () => 1, isCleanUp),
      )
    }
    hand.jobs.work('q', handler, cleansUp)
    const job = await jobs.submit('q')
    await asleep(job)
    await job.cancel()
    await reaches(job, 'cancelled')
    await job.retry({ from: 'rent' })
    await job.send('stop', 'now')
    assert.partialDeepStrictEqual(await job.result(), { value: 'now' })
  },

  'a cancellation aborts the signal of code between steps': async ({ jobs, hand }) => {
    const codes: string[] = []
    const handler = async ({ step, signal }: RunningJob) => {
      await step('rent', () => 1)
      codes.push((await aborted(signal)).code)
    }
    hand.jobs.work('q', handler, cleansUp)
    const job = await jobs.submit('q')
    await hasSteps(job, 1)
    await job.cancel()
    await reaches(job, 'cancelled')
    assert.deepEqual(codes, ['JOB_CANCELLED'])
  },

  'a job that has yet to clean up has lost its children, and cannot be retried': async ({
    jobs,
    hand,
  }) => {
    let frees = 0
    const handler = ({ child, step }: RunningJob) =>
      child('pay', 'unserved').finally(() => step('free', () => ++frees, isCleanUp))
    const worker = hand.jobs.work('q', handler, cleansUp)
    const job = await jobs.submit('q')
    await asleep(job)
    await worker.close()
    await job.cancel()
    assert.partialDeepStrictEqual(await jobs.list({ queue: 'unserved' }), [{ state: 'cancelled' }])
    await assert.rejects(job.retry(), { code: 'JOB_CONFLICT', message: /still cleans up/ })
    hand.jobs.work('q', handler, cleansUp)
    await reaches(job, 'cancelled')
    assert.equal(frees, 1)
  },

  'a retry of a parent starts a child again that has yet to clean up': async ({ jobs, hand }) => {
    const leaf = ({ receive, submitter }: RunningJob) =>
      receive('go', { from: [submitter] }).then(() => 7)
    const worker = hand.jobs.work('leaf', leaf, cleansUp)
    hand.jobs.work('q', ({ child }) => child('a', 'leaf').catch(() => 'another way'))
    const job = await jobs.submit('q')
    const sleeper = () =>
      eventually(async () => (await jobs.list({ queue: 'leaf' })).find(({ sleep }) => sleep))
    const { id } = await sleeper()
    await worker.close()
    await job.cancel()
    await job.retry()
    await asleep(job)
    hand.jobs.work('leaf', leaf, cleansUp)
    await (await jobs.get(id)).send('go')
    assert.equal(await job.result(), 7)
  },
}
