// Handlers that await something other than steps and waits, or do not await those.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import type { Job, RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { replayGraceMs } from '../../src/limits.ts'
import { asleep, type Cases, quickly } from './cases.ts'

const go = (job: RunningJob) => job.receive('go', { from: [job.submitter] })

async function hasAsked(job: Job): Promise<boolean> {
  return (await job.history()).some(({ name }) => name.includes('changed code'))
}

/** Fails at its first call. */
function flaky(effects: string[], name: string): () => void {
  let calls = 0
  return () => void (++calls === 1 ? assert.fail('busy') : effects.push(name))
}

export const outsideCases: Cases = {
  'a race between a step and a timer has the same winner in each run': async ({ jobs, hand }) => {
    const effects: string[] = []
    const release = Promise.withResolvers<string>()
    hand.jobs.work('q', async (job) => {
      const quote = job.step('quote', () => release.promise)
      const name = await Promise.race([quote, setTimeout(100, 'refuse')])
      await job.step(name, () => effects.push(name))
      release.resolve('accept')
      await quote
      await go(job)
    })
    const job = await jobs.submit('q')
    await asleep(job)
    await job.send('go')
    await job.result()
    assert.deepEqual([effects, await hasAsked(job)], [['refuse'], false])
  },

  'a branch that is slower than the grace of a replay still ends': async ({ jobs, hand }) => {
    const effects: string[] = []
    let delayMs = 0
    hand.jobs.work('q', (job) =>
      Promise.all([
        setTimeout(delayMs).then(() => job.step('a', () => effects.push('a'))),
        job
          .step('b', () => eventually(() => effects.length))
          .then(() => go(job))
          .then(() => job.step('c', () => effects.push('c'))),
      ]),
    )
    const job = await jobs.submit('q')
    await asleep(job)
    delayMs = replayGraceMs.first + 500
    await job.send('go')
    await job.result()
    assert.deepEqual(effects, ['a', 'c'])
  },

  'a loop beside an open wait goes on after it has awaited something else': async ({
    jobs,
    hand,
  }) => {
    const effects: string[] = []
    hand.jobs.work<boolean>('q', async (job) => {
      void go(job).then(() => effects.push('stop'))
      for (const name of ['a', 'b', 'c']) {
        await job.step(name, () => effects.push(name))
        await setTimeout(50, undefined, job.input ? { signal: job.signal } : {})
      }
    })
    for (const hasSignal of [false, true]) {
      const job = await jobs.submit('q', hasSignal, { attempts: 1 })
      await job.result()
      assert.deepEqual([effects.splice(0), await hasAsked(job)], [['a', 'b', 'c'], false])
    }
  },

  'a sleep does not cut off the branch that asks for its message': async ({ jobs, hand }) => {
    let isAsked = false
    const ask = (job: RunningJob) => job.step('ask', () => (isAsked = true))
    hand.jobs.work('q', (job) => Promise.all([go(job), setTimeout(200).then(() => ask(job))]))
    const job = await jobs.submit('q')
    await eventually(() => isAsked)
    await job.send('go')
    await job.result()
  },

  'a handler that awaits a wait and its signal together stays asleep': async ({ jobs, hand }) => {
    let runs = 0
    hand.jobs.work('q', (job) => ++runs && Promise.race([go(job), once(job.signal, 'abort')]))
    const job = await jobs.submit('q')
    await asleep(job)
    // The worker has one slot, and the first job would come before this one.
    await asleep(await jobs.submit('q'))
    assert.equal(runs, 2)
  },

  'steps and children that nothing awaits are finished first': async ({ jobs, hand }) => {
    const effects: string[] = []
    const [plain, caught] = [flaky(effects, 'plain'), flaky(effects, 'caught')]
    hand.jobs.work('leaf', () => setTimeout(100).then(() => effects.push('child')))
    hand.jobs.work('q', async (job) => {
      void job.step('plain', plain, { backoffMs: 100 })
      job
        .step('caught', caught, { backoffMs: 100 })
        .finally(() => {})
        .catch(assert.fail)
      void job.child('child', 'leaf')
      await job.step('last', () => {})
    })
    await (await jobs.submit('q')).result()
    assert.deepEqual(effects.toSorted(), ['caught', 'child', 'plain'])
  },

  'the failure of a step that nothing awaits kills its job, unless it is caught': async ({
    jobs,
    hand,
  }) => {
    hand.jobs.work<boolean>('q', async (job) => {
      const sending = job.step('send', () => assert.fail('no mail'), { attempts: 2, ...quickly })
      if (job.input) sending.catch(() => {})
      await job.step('last', () => setTimeout(50))
    })
    await assert.rejects((await jobs.submit('q', false)).result(), /"send" has failed: no mail/)
    await (await jobs.submit('q', true)).result()
  },

  'a job does not wait for the losers of a race': async ({ jobs, hand }) => {
    const never = () => new Promise(() => {})
    hand.jobs.work('q', (job) =>
      Promise.race([
        job.step('bare', never),
        job.step('derived', never).then(String),
        (async () => await job.step('branch', never))(),
        job.step('fast', () => 'fast'),
      ]),
    )
    assert.equal(await (await jobs.submit('q')).result(), 'fast')
  },
}
