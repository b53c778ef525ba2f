// Runs that hear news while their steps run, and runs that stay in memory while their jobs sleep.

import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import { aborted } from '@myelin/fixtures/jobs/job-scene'
import type { RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { keptCallsMin } from '../../src/limits.ts'
import { asleep, type Cases, hasSteps, quickly, range } from './cases.ts'

const warmUp = ({ step }: RunningJob) =>
  Promise.all(range(keptCallsMin).map((at) => step(`warm ${at}`, () => at)))

export const liveCases: Cases = {
  'a loop hears a message, a timer and a child, and its replay stops at the same turns': async ({
    jobs,
    hand,
  }) => {
    const runs: number[][] = []
    hand.jobs.work('leaf', () => 1)
    const handler = async ({ step, sleep, receive, child, submitter }: RunningJob) => {
      const turns: number[] = []
      const waits = [
        () => receive('stop', { from: [submitter] }),
        () => sleep('timer', 30),
        () => receive('nobody', { timeoutMs: 30 }),
        () => child('child', 'leaf'),
      ]
      for (const [number, wait] of waits.entries()) {
        let [isOver, turn] = [false, 0]
        void wait().then(() => (isOver = true))
        while (!isOver) await step(`${number} ${++turn}`, () => setTimeout(5))
        turns.push(turn)
      }
      if (runs.push(turns) === 1) throw new Error('a crash')
    }
    hand.jobs.work('q', handler)
    const job = await jobs.submit('q', 0, quickly)
    await eventually(async () => (await job.status()).steps > 2)
    await job.answer('stop')
    await job.result()
    assert.deepEqual(runs[1], runs[0])
  },

  'a long loop of sleeps, children, failures and retries begins its handler once': async ({
    jobs,
    hand,
  }) => {
    let [starts, calls] = [0, 0]
    hand.jobs.work<number>('leaf', ({ input }) => input)
    hand.jobs.work('q', async function* (job) {
      starts += 1
      await warmUp(job)
      for (const at of range(4)) {
        await job.sleep(`nap ${at}`, 0)
        yield await job.child(`child ${at}`, 'leaf', at)
        await job.step(`model ${at}`, async () => {
          job.signal.addEventListener('abort', () => {})
          if (++calls % 3 === 1) await job.retryAfter(0)
          assert.equal(calls % 3, 0)
        })
      }
    })
    assert.deepEqual(await Array.fromAsync(await jobs.submit('q', 0, quickly)), range(4))
    assert.deepEqual([starts, calls], [1, 12])
  },

  'runs in the memory of two workers catch up with each other': async ({ jobs, hand }) => {
    const ran: number[] = []
    let starts = 0
    const handler = async (job: RunningJob) => {
      starts += 1
      await warmUp(job)
      for (const at of range(12)) {
        await job.sleep(`nap ${at}`, 1)
        await job.step(`${at}`, function* () {
          yield ran.push(at)
        })
      }
    }
    for (const _ of range(2)) hand.jobs.work('q', handler)
    const parts = await Array.fromAsync(await jobs.submit('q'))
    assert.deepEqual([ran, parts], [range(12), range(12).map((at) => at + 1)])
    assert.ok(starts <= 2, `${starts} starts`)
  },

  'a run begins again if it has read its fence, listens to its signal or goes on by itself':
    async ({ jobs, hand }) => {
      const later = Promise.withResolvers<void>()
      const ways: Record<string, (job: RunningJob) => unknown> = {
        fence: ({ fence }) => fence,
        signal: ({ signal }) => void aborted(signal),
        itself: ({ step }) => void later.promise.then(() => step('stray', () => 1)),
      }
      const starts = { fence: 0, signal: 0, itself: 0 }
      hand.jobs.work<keyof typeof starts>('q', async (job) => {
        if (++starts[job.input] === 1) ways[job.input]?.(job)
        await warmUp(job)
        await job.receive('go', { from: [job.submitter] })
      })
      for (const way of Object.keys(ways)) {
        const job = await jobs.submit('q', way)
        await asleep(job)
        if (way === 'itself') later.resolve()
        await job.send('go')
        await job.result()
      }
      assert.deepEqual(starts, { fence: 2, signal: 2, itself: 2 })
    },

  'a run in memory does not go on with a later job of the same key': async ({ jobs, hand }) => {
    let calls = 0
    const handler = async (job: RunningJob) => {
      const number = await job.step('number', () => ++calls)
      await warmUp(job)
      await job.receive('go', { from: [job.submitter] })
      return number
    }
    const stale = hand.jobs.work('q', handler)
    const first = await jobs.submit('q', 0, { idempotencyKey: 'k' })
    await hasSteps(first, keptCallsMin + 1)
    await asleep(first)
    await first.delete()
    const second = await jobs.submit('q', 0, { idempotencyKey: 'k' })
    await asleep(second)
    await second.send('go')
    assert.equal(await second.result(), 2)
    await stale.close()
  },
}
