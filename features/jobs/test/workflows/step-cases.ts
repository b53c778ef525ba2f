// Steps. A title that names a report is about the fault that another system had there.

import assert from 'node:assert/strict'
import { aborted } from '@myelin/fixtures/jobs/job-scene'
import { Refusal, type RunningJob } from '@myelin/node'
import { asleep, type Cases, hasSteps, quickly, range } from './cases.ts'

/** With `attempts`, even at its default value, a step has none of its own. */
const counted = { ...quickly, attempts: 5 }

export const stepCases: Cases = {
  'a retry of one step does not repeat another that has failed': async ({ jobs, hand }) => {
    const calls = { pay: 0, ask: 0 }
    hand.jobs.work('q', ({ step, retryAfter, input: catches }) => {
      const paying = step('pay', () => Promise.reject(new Error(`payment ${++calls.pay}`)))
      return Promise.all([
        catches ? paying.catch(() => false) : paying,
        step('ask', () => ++calls.ask === 2 || retryAfter(0)),
      ])
    })
    await (await jobs.submit('q', true, { attempts: 1 })).result()
    await assert.rejects((await jobs.submit('q', false, { attempts: 1 })).result(), /payment 2/)
  },

  'each run gets the stored copy of a step that ran once (aws-durable-execution-sdk-python 407)':
    async ({ jobs, hand }) => {
      const got: unknown[] = []
      let calls = 0
      hand.jobs.work('q', async ({ step, attempt }) => {
        got.push(await step('a', () => ({ calls: ++calls, at: new Date(0), gone: undefined })))
        if (attempt === 1) throw new Error('a crash')
      })
      await (await jobs.submit('q', 0, quickly)).result()
      assert.deepEqual(got, Array(2).fill({ calls: 1, at: '1970-01-01T00:00:00.000Z' }))
    },

  'many steps, small and large, come back in pages': async ({ jobs, hand }) => {
    const valueAt = (at: number) => `${at}`.repeat(at % 50 === 0 ? 100_000 : 1)
    let calls = 0
    hand.jobs.work('q', async ({ step, sleep }) => {
      const all = await Promise.all(
        range(200).map((at) => step(`${at}`, () => ++calls && valueAt(at))),
      )
      await sleep('nap', 0)
      return all
    })
    assert.deepEqual(
      [await (await jobs.submit('q')).result(), calls],
      [range(200).map(valueAt), 200],
    )
  },

  'a failed step runs again, and a slower one beside it does not': async ({ jobs, hand }) => {
    const calls: string[] = []
    const failed = Promise.withResolvers<void>()
    hand.jobs.work('q', ({ step, attempt }) =>
      Promise.all([
        step('flaky', () => calls.push('flaky') && assert.ok(attempt > 1)),
        step('slow', () => calls.push('slow') && failed.promise),
      ])
        .finally(() => setImmediate(failed.resolve))
        .then(() => {}),
    )
    await (await jobs.submit('q', 0, counted)).result()
    assert.deepEqual(calls, ['flaky', 'slow', 'flaky'])
  },

  'a failure that the handler catches is stored': async ({ jobs, hand }) => {
    const caught: string[] = []
    let calls = 0
    hand.jobs.work('q', async ({ step, sleep }) => {
      await step('a', () => Promise.reject(new Error(`call ${++calls}`))).catch(
        ({ code, message }) => caught.push(`${code} ${message}`),
      )
      await sleep('nap', 0)
    })
    await (await jobs.submit('q', 0, counted)).result()
    assert.deepEqual(caught, Array(2).fill('JOB_STEP the step "a" has failed: call 1'))
  },

  'a failure that is awaited only after a sleep costs one attempt, and is not final': async ({
    jobs,
    hand,
  }) => {
    const calls: number[] = []
    hand.jobs.work('q', async ({ step, sleep, attempt }) => {
      const late = step('late', () => assert.ok(calls.push(attempt) > 2))
      for (const at of range(2)) await sleep(`nap ${at}`, 0)
      await late
    })
    const job = await jobs.submit('q', 0, { ...quickly, attempts: 2 })
    await assert.rejects(job.result(), /"late" has failed/)
    await job.retry()
    await job.result()
    assert.deepEqual(calls, [1, 2, 1])
  },

  'a failure that is caught only after a sleep is final from then on': async ({ jobs, hand }) => {
    let calls = 0
    hand.jobs.work('q', async ({ step, sleep, attempt }) => {
      const late = step('late', () => Promise.reject(new Error(`call ${++calls}`)))
      await sleep('nap', 0)
      await late.catch(() => step('undo', () => {}))
      if (attempt === 1) throw new Error('a crash')
    })
    await (await jobs.submit('q', 0, counted)).result()
    assert.equal(calls, 1)
  },

  'a retry of the handler repeats all failed steps, awaited or not': async ({ jobs, hand }) => {
    const called = new Set<string>()
    let retries = 0
    hand.jobs.work('q', async ({ step, sleep, retryAfter, id, input: naps }) => {
      const call = (key: string) => called.has(key) || assert.ok(!called.add(key))
      const [a, b] = ['a', 'b'].map((name) => step(name, () => call(id + name)))
      if (naps) await sleep('nap', 0)
      await a?.then(() => b).catch(() => ++retries && retryAfter(0))
    })
    for (const naps of [false, true]) await (await jobs.submit('q', naps, { attempts: 1 })).result()
    assert.equal(retries, 2)
  },

  'a race has the same winner in each run': async ({ jobs, hand }) => {
    const winners: string[] = []
    const slow = Promise.withResolvers<string>()
    hand.jobs.work('q', async ({ step, sleep }) => {
      winners.push(
        await Promise.race([step('slow', () => slow.promise), step('fast', () => 'fast')]),
      )
      slow.resolve('slow')
      await sleep('nap', 0)
    })
    await (await jobs.submit('q')).result()
    assert.deepEqual(winners, ['fast', 'fast'])
  },

  'readers get the parts of parallel steps once (dbos-transact-py 770)': async ({ jobs, hand }) => {
    hand.jobs.work('q', async function* ({ step, receive, submitter }) {
      const talk = (name: string) =>
        step(name, async function* () {
          for (const at of range(3)) yield `${name}${at}`
        })
      yield 'first'
      await Promise.all([talk('a'), talk('b')])
      yield 'asking'
      await receive('go', { from: [submitter] })
      yield 'last'
    })
    const job = await jobs.submit('q')
    const parts: unknown[] = []
    for await (const part of job) if (parts.push(part) === 8) await job.send('go')
    const without = (other: RegExp) => parts.join(' ').replace(other, '')
    assert.equal(without(/ b\d/g), 'first a0 a1 a2 asking last')
    assert.equal(without(/ a\d/g), 'first b0 b1 b2 asking last')
  },

  'the parts of a step that was cut off are replaced, and those of a stored one stay': async ({
    jobs,
    hand,
  }) => {
    const handler = async ({ step, attempt, signal }: RunningJob) => {
      await step('stored', async function* () {
        yield `stored ${attempt}`
      })
      await step('cut', async function* () {
        yield `cut ${attempt}`
        if (attempt === 1) await aborted(signal)
      })
    }
    const first = hand.jobs.work('q', handler)
    const seen: unknown[] = []
    for await (const part of (await jobs.submit('q')).parts({ onRewind: (at) => seen.push(at) })) {
      if (seen.push(part) !== 2) continue
      await first.close({ drainMs: 0 })
      hand.jobs.work('q', handler)
    }
    assert.deepEqual(seen, ['stored 1', 'cut 1', 1, 'cut 2'])
  },

  'a step before a checkpoint does not yield its parts again': async ({ jobs, hand }) => {
    hand.jobs.work('q', async ({ step, save, sleep, checkpoint }) => {
      await step('a', async function* () {
        yield 'once'
      })
      if (checkpoint === undefined) await save(1)
      await sleep('nap', 0)
    })
    assert.deepEqual(await Array.fromAsync(await jobs.submit('q')), ['once'])
  },

  'a misuse ends the job at once, whatever the handler catches': async ({ jobs, hand }) => {
    const misuses: Record<string, (job: RunningJob) => Promise<unknown>> = {
      'used twice': ({ step }) => step('a', () => 1).then(() => step('a', () => 2)),
      'its own queue': ({ step }) => step('a', () => 1, { rateLimit: 'q' }),
      cleansUp: ({ step }) => step('a', () => 1, { isCleanUp: true }),
      timeoutMs: ({ step }) => step('a', () => 1, { timeoutMs: 1 } as object),
      'cannot contain': ({ step, sleep }) => step('a', () => sleep('b', 1)),
      '128 bytes': ({ sleep }) => sleep('a'.repeat(129), 1),
      'delay of a sleep': ({ sleep }) => sleep('a', Number.NaN),
      'invalid Date': ({ sleep }) => sleep('a', new Date('soon')),
      'at most 1 day': ({ retryAfter }) => retryAfter(86_400_001),
      'still open': async ({ receive, sleep }) => {
        for (const at of '12')
          await Promise.race([receive(at, { type: 'ok' }), sleep(`nap ${at}`, 0)])
      },
      'agent ids': ({ receive }) => receive('a', { from: ['alice'] }),
      keepMs: ({ child }) => child('a', 'q', 0, { keepMs: 1000 } as object),
    }
    hand.jobs.work<string>('q', (job) => misuses[job.input]?.(job).catch(() => 'swallowed'))
    for (const words of Object.keys(misuses))
      await assert.rejects((await jobs.submit('q', words, { backoffMs: 3_600_000 })).result(), {
        code: 'JOB_DEAD',
        message: new RegExp(words),
      })
  },

  'a refusal in a step ends the job, and a retry keeps the steps before it': async ({
    jobs,
    hand,
  }) => {
    let [calls, isAllowed] = [0, false]
    hand.jobs.work('q', async ({ step }) => {
      await step('a', () => ++calls)
      await step('b', () => isAllowed || Promise.reject(new Refusal('not yet')))
    })
    const job = await jobs.submit('q')
    await assert.rejects(job.result(), { code: 'JOB_DEAD', message: /not yet/ })
    isAllowed = true
    await job.retry()
    await job.result()
    assert.equal(calls, 1)
  },

  'a retry after a time costs no attempt, and repeats only its own step': async ({
    jobs,
    hand,
  }) => {
    const calls = { limited: 0, other: 0 }
    hand.jobs.work<number>('q', ({ step, retryAfter, input }) =>
      Promise.all([
        step('limited', () => ++calls.limited % 4 === 0 || retryAfter(input)),
        step('other', () => ++calls.other),
      ]),
    )
    assert.deepEqual(await (await jobs.submit('q', 1, { attempts: 1 })).result(), [true, 1])
    const late = await jobs.submit('q', 60_000)
    await asleep(late)
    await hasSteps(late, 1)
    await late.send('hurry')
    const { dueMs = 0, createdMs } = await late.status()
    assert.ok(dueMs - createdMs > 59_000)
  },
}
