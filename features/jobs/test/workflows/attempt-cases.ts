// The attempts, time limits, rate limits and stored errors of steps.

import assert from 'node:assert/strict'
import { aborted } from '@myelin/fixtures/jobs/job-scene'
import { Refusal, type RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { asleep, type Cases, quickly, range } from './cases.ts'

export const attemptCases: Cases = {
  'passing failures of different steps add up only if the job has attempts': async ({
    jobs,
    hand,
  }) => {
    const failed = new Set<string>()
    hand.jobs.work('q', async ({ step, id }) => {
      for (const at of range(8))
        await step(`${at}`, () => failed.has(id + at) || assert.ok(!failed.add(id + at)))
    })
    const job = await jobs.submit('q', 0, quickly)
    await job.result()
    assert.partialDeepStrictEqual(await job.status(), { attempt: 9, failures: 0, steps: 8 })
    const counted = await jobs.submit('q', 0, { ...quickly, attempts: 5 })
    await assert.rejects(counted.result(), /"4" has failed/)
  },

  'a child with the attempts of the default counts them as any other': async ({ jobs, hand }) => {
    let calls = 0
    hand.jobs.work('leaf', ({ step }) =>
      step('a', () => assert.fail(`${++calls}`)).catch(() => calls),
    )
    hand.jobs.work('q', async ({ child }) => [
      await child('set', 'leaf', 0, { ...quickly, attempts: 5 }),
      await child('unset', 'leaf', 0, quickly),
    ])
    assert.deepEqual(await (await jobs.submit('q')).result(), [1, 6])
  },

  'a step that always fails runs five times, and five more after a retry': async ({
    jobs,
    hand,
    manager,
  }) => {
    let calls = 0
    hand.jobs.work('q', ({ step }) => step('a', () => Promise.reject(new Error(`call ${++calls}`))))
    const job = await jobs.submit('q', 0, quickly)
    await assert.rejects(job.result(), /"a" has failed: call 5$/)
    const { stack } = await (await manager.jobs.get(job.id)).status()
    assert.match(`${stack}`, /attempt-cases/)
    await job.retry()
    await assert.rejects(job.result(), /call 10$/)
  },

  'a step with one attempt is not repeated by an attempt of its job': async ({ jobs, hand }) => {
    let calls = 0
    hand.jobs.work('q', ({ step }) =>
      step('pay', () => assert.fail(`${++calls}`), { attempts: 1 }).catch(() =>
        assert.fail('wrapped'),
      ),
    )
    await assert.rejects((await jobs.submit('q', 0, quickly)).result(), /wrapped/)
    assert.equal(calls, 1)
  },

  'a step is tried again beside one that is still running': async ({ jobs, hand }) => {
    const passed = Promise.withResolvers<number>()
    hand.jobs.work('q', ({ step }) =>
      Promise.all([
        step('long', () => passed.promise),
        step('flaky', ({ attempt }) => (attempt < 3 ? assert.fail() : passed.resolve(attempt)), {
          attempts: 3,
          backoffMs: 5,
        }),
      ]),
    )
    assert.deepEqual(await (await jobs.submit('q', 0, { attempts: 1 })).result(), [3, null])
  },

  'a step that hangs is aborted at its time limit, and tried again': async ({ jobs, hand }) => {
    const reasons: string[] = []
    hand.jobs.work('q', ({ step }) =>
      step(
        'a',
        ({ signal, attempt }) =>
          attempt > 1 || new Promise(() => aborted(signal).then(({ code }) => reasons.push(code))),
        { timeLimitMs: 200 },
      ),
    )
    await (await jobs.submit('q', 0, quickly)).result()
    assert.deepEqual(reasons, ['JOB_TIME_LIMIT'])
  },

  'readers get only the parts of the last attempt of a step': async ({ jobs, hand }) => {
    hand.jobs.work('q', async ({ step }) => {
      for (const at of range(20)) await step(`${at}`, () => at)
      const talk = async function* ({ attempt }: { attempt: number }) {
        yield `attempt ${attempt}`
        assert.ok(attempt > 1)
      }
      await step('talk', talk, {})
    })
    const job = await jobs.submit('q', 0, quickly)
    await job.result()
    assert.deepEqual(await Array.fromAsync(job), ['attempt 2'])
  },

  'each run gets the same copy of an error, without its secrets': async ({ jobs, hand }) => {
    const seen: unknown[] = []
    const fields = { status: 402, code: 'card_declined', retryable: false }
    const secrets = { apiKey: 'sk-1', config: { token: 'sk-2' } }
    const thrown = Object.assign(
      new TypeError('declined', { cause: new Error('inner') }),
      fields,
      secrets,
    )
    hand.jobs.work('q', async ({ step, sleep }) => {
      await step('a', () => Promise.reject(thrown), { attempts: 1 }).catch(({ cause }) =>
        seen.push([cause instanceof TypeError, cause.message, cause.cause.message, { ...cause }]),
      )
      await sleep('nap', 0)
    })
    await (await jobs.submit('q')).result()
    assert.deepEqual(seen, Array(2).fill([true, 'declined', 'inner', fields]))
  },

  'a value that cannot be stored fails its step alone, and a cut text is mended': async ({
    jobs,
    hand,
  }) => {
    let calls = 0
    const badPart = function* () {
      yield ++calls && new Map()
    }
    hand.jobs.work('q', async ({ step }) => [
      await step('map', () => ++calls && new Map()).catch(({ code }) => code),
      await step('part', badPart).catch(({ code }) => code),
      await step('cut', () => ({ pages: ['a😀'.slice(0, 2)] })),
    ])
    const result = await (await jobs.submit('q')).result()
    assert.deepEqual([result, calls], [['JOB_STEP', 'JOB_STEP', { pages: ['a\ufffd'] }], 2])
  },

  'a step unwinds when it asks for a retry': async ({ jobs, hand }) => {
    const seen: string[] = []
    hand.jobs.work('q', ({ step, retryAfter }) =>
      step('a', async () => {
        try {
          if (seen.push('take') === 1) await retryAfter(0).catch(() => seen.push('swallowed'))
          return seen.length
        } finally {
          seen.push('give')
        }
      }),
    )
    assert.equal(await (await jobs.submit('q')).result(), 4)
    assert.deepEqual(seen, ['take', 'swallowed', 'give', 'take', 'give'])
  },

  'the steps of all jobs share a rate limit': async ({ jobs, hand, manager }) => {
    await manager.jobs.setRateLimit('model', { starts: 3, periodMs: 3_600_000 })
    let calls = 0
    hand.jobs.work('q', ({ step }) =>
      Promise.all(range(2).map((at) => step(`${at}`, () => ++calls, { rateLimit: 'model' }))),
    )
    await (await jobs.submit('q')).result()
    const late = await jobs.submit('q')
    await asleep(late)
    const { error, dueMs = 0, createdMs } = await late.status()
    assert.deepEqual([calls, error], [3, 'a step waits for the rate limit "model"'])
    assert.ok(dueMs - createdMs > 3_000_000)
  },

  'a step that has streamed and failed is tried again beside a loop': async ({ jobs, hand }) => {
    hand.jobs.work('q', async ({ step }) => {
      let isOver = false
      const talk = function* ({ attempt }: { attempt: number }) {
        yield attempt
        assert.ok(attempt > 1)
      }
      void step('talk', talk, {}).then(() => (isOver = true))
      for (let turn = 0; !isOver; turn += 1) await step(`${turn}`, () => turn)
    })
    await (await jobs.submit('q', 0, quickly)).result()
  },

  'a step with one attempt is not repeated after a deploy, but after its own request': async ({
    jobs,
    hand,
  }) => {
    let calls = 0
    const handler = ({ step, retryAfter }: RunningJob) =>
      step('pay', ({ signal }) => (++calls === 1 ? retryAfter(0) : calls > 2 || aborted(signal)), {
        attempts: 1,
      })
    const worker = hand.jobs.work('q', handler)
    const job = await jobs.submit('q')
    await eventually(() => calls === 2)
    await worker.close({ drainMs: 0 })
    hand.jobs.work('q', handler)
    await assert.rejects(job.result(), /"pay" was cut off in its only attempt/)
    assert.equal(calls, 2)
    await job.retry()
    assert.equal(await job.result(), true)
  },

  'a refusal is not repeated when another step is': async ({ jobs, hand }) => {
    let calls = 0
    hand.jobs.work('q', async ({ step }) => {
      const paying = step('pay', () => ++calls > 1 || Promise.reject(new Refusal('no')))
      await step('flaky', ({ attempt }) => assert.ok(attempt > 1), {})
      await paying
    })
    await assert.rejects((await jobs.submit('q', 0, quickly)).result(), /failed: no$/)
    assert.equal(calls, 1)
  },

  'steps that wait for a rate limit wake one after the other': async ({ jobs, hand, manager }) => {
    await manager.jobs.setRateLimit('model', { starts: 1, periodMs: 3_600_000 })
    hand.jobs.work('q', ({ step }) => step('a', () => 1, { rateLimit: 'model' }))
    await (await jobs.submit('q')).result()
    const hours = []
    for (const _ of range(3)) {
      const job = await jobs.submit('q')
      await asleep(job)
      const { dueMs = 0, createdMs } = await job.status()
      hours.push(Math.round((dueMs - createdMs) / 3_600_000))
    }
    assert.deepEqual(hours, [1, 2, 3])
  },

  'the copy of an error has the names of its classes in every run': async ({ jobs, hand }) => {
    class Declined extends RangeError {}
    const seen: unknown[] = []
    hand.jobs.work('q', async ({ step, sleep }) => {
      const failing = step('pay', () => Promise.reject(new Declined('no funds')), { attempts: 1 })
      await failing.catch(({ cause }) => seen.push([cause.classNames, Object.keys(cause)]))
      await sleep('nap', 20)
    })
    await (await jobs.submit('q')).result()
    assert.deepEqual(seen.at(0), [['Declined', 'RangeError', 'Error'], []])
    assert.deepEqual(seen.at(-1), seen.at(0))
  },

  'a job is not done without a step that its handler has not awaited': async ({ jobs, hand }) => {
    let calls = 0
    hand.jobs.work('q', async ({ step, sleep, input }) => {
      void (async () => await step('send', () => ++calls))().catch(() => {})
      if (input) await sleep('nap', 20)
    })
    await assert.rejects((await jobs.submit('q', false)).result(), /"send" has not run/)
    assert.equal(calls, 0)
    await (await jobs.submit('q', true)).result()
    assert.equal(calls, 1)
  },

  'a worker that skips time ends sleeps and timeouts in their order': async ({ jobs, hand }) => {
    const day = 86_400_000
    const handler = async ({ sleep, receive, step }: RunningJob) => [
      await Promise.race([sleep('week', 7 * day).then(() => 7), sleep('day', day).then(() => 1)]),
      await step('a', ({ attempt }) => attempt > 1 || assert.fail(), { backoffMs: day }),
      await receive('approval', { timeoutMs: day }),
    ]
    hand.jobs.work('q', handler, { skipsTime: true })
    assert.deepEqual(await (await jobs.submit('q')).result(), [1, true, null])
  },
}
