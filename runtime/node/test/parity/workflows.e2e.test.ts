// features/jobs/test/workflows/attached.e2e.test.ts runs the whole workflow suite with attached workers.

import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import type { CommonAgent, NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { bothWays, codeOf } from './both-ways.ts'

// This compiles only if the `jobs` of `createAgent` fit those of `CommonAgent`, with their handles.
void ((own: NodeAgent): CommonAgent['jobs'] => own.jobs)

const values = [undefined, null, 5n, 2 ** 40, 1.5, -0, Uint8Array.of(1), { é: [1n] }]

bothWays(
  'steps keep their exact values over a sleep, and the history has them',
  async ({ agent: { jobs } }) => {
    let calls = 0
    const runs: unknown[] = []
    jobs.work('q', async ({ step, sleep }) => {
      const stored = values.map((_, at) => step(`${at}`, () => values[calls++]))
      runs.push(await Promise.all(stored))
      await sleep('nap', 1)
    })
    const job = await jobs.submit('q')
    await job.result()
    const history = await job.history({ withResults: true })
    return { calls, runs, history: history.map(({ kind, value }) => [kind, value]) }
  },
  {
    calls: values.length,
    runs: [values, values],
    history: [...values.map((value) => ['step', value]), ['sleep', undefined]],
  },
)

bothWays(
  'a replay gives outcomes in the order in which they have ended',
  async ({ agent: { jobs } }) => {
    const runs: string[][] = []
    jobs.work('q', async ({ step, sleep }) => {
      const order: string[] = []
      const slow = step('slow', () => eventually(() => order.length > 0).then(() => 'slow'))
      const calls = [slow, step('fast', () => 'fast')]
      const winner = Promise.race(calls)
      await Promise.all(calls.map(async (call) => order.push(await call)))
      runs.push([await winner, ...order])
      await sleep('nap', 1)
    })
    await (await jobs.submit('q')).result()
    return runs
  },
  Array(2).fill(['fast', 'fast', 'slow']),
)

bothWays(
  'a step has attempts and a time limit, and its error has a cause',
  async ({ agent: { jobs } }) => {
    const attempts: number[] = []
    const reasonOf = ({ code, cause }: { code: string; cause: { name: string; code: string } }) => [
      code,
      cause.name,
      cause.code,
    ]
    jobs.work('q', async ({ step }) => {
      const busy = ({ attempt }: { attempt: number }) => {
        attempts.push(attempt)
        throw Object.assign(new TypeError('busy'), { code: 'E429' })
      }
      const limited = { attempts: 1, timeLimitMs: 10 }
      return [
        await step('busy', busy, { attempts: 3, backoffMs: 1 }).catch(reasonOf),
        await step('stuck', ({ signal }) => once(signal, 'abort'), limited).catch(reasonOf),
      ]
    })
    return { result: await (await jobs.submit('q')).result(), attempts }
  },
  {
    result: [
      ['JOB_STEP', 'TypeError', 'E429'],
      ['JOB_STEP', 'JobError', 'JOB_TIME_LIMIT'],
    ],
    attempts: [1, 2, 3],
  },
)

bothWays(
  'a question is answered, a wait times out, and a child returns',
  async ({ agent }) => {
    const { jobs } = agent
    jobs.work<bigint>('double', ({ input }) => input * 2n)
    jobs.work('q', async ({ receive, child }) => {
      const answer = await receive('approve', { question: { cents: 5n } })
      return [
        answer?.from === agent.id,
        await receive('silence', { timeoutMs: 1 }).then((none) => none === undefined),
        await child('twice', 'double', answer?.value),
      ]
    })
    const job = await jobs.submit('q')
    const wait = await eventually(async () => (await job.waits())[0])
    await job.answer(wait, 21n)
    const result = await job.result()
    const history = (await job.history()).map(({ name, state, value }) => [name, state, value])
    return { question: wait.question, result, history }
  },
  {
    question: { cents: 5n },
    result: [true, true, 42n],
    history: [
      ['approve', 'done', 21n],
      ['silence', 'timed-out', undefined],
      ['twice', 'done', undefined],
    ],
  },
)

bothWays(
  'a cancelled job cleans up',
  async ({ agent: { jobs } }) => {
    const effects: string[] = []
    jobs.work(
      'q',
      async ({ step, receive }) => {
        await step('reserve', () => effects.push('reserve'))
        try {
          await receive('pay')
        } finally {
          await step('refund', () => effects.push('refund'), { isCleanUp: true })
        }
      },
      { cleansUp: true },
    )
    const job = await jobs.submit('q')
    await eventually(async () => (await job.status()).sleep)
    await job.cancel()
    return [await codeOf(() => job.result()), ...effects]
  },
  ['JOB_CANCELLED', 'reserve', 'refund'],
)

bothWays(
  'the time limit of a job aborts its step, and the next attempt keeps the earlier steps',
  async ({ agent: { jobs } }) => {
    const effects: string[] = []
    jobs.work('q', async ({ step, signal, attempt }) => {
      await step('first', () => effects.push('first'))
      await step('second', async () => {
        if (attempt === 1) await once(signal, 'abort')
        effects.push(signal.reason?.code ?? 'second')
      })
    })
    const job = await jobs.submit('q', 0, { timeLimitMs: 2000, backoffMs: 0 })
    await job.result()
    return [...effects, (await job.status()).failures]
  },
  ['first', 'JOB_TIME_LIMIT', 'second', 1],
)

bothWays(
  'a worker that drains stores its running step, and another continues behind it',
  async ({ agent: { jobs }, owner }) => {
    const effects: string[] = []
    const start = (name: string, at: CommonAgent['jobs']) => {
      const worker = at.work('q', async ({ step, receive }) => {
        for (const turn of [1, 2, 3]) {
          await step(`${turn}`, async () => {
            void worker.close()
            await setTimeout(20)
            effects.push(`${name} ${turn}`)
          })
          if (turn < 3) await receive(`go ${turn}`)
        }
      })
    }
    const job = await jobs.submit('q')
    for (const [at, name] of ['program', 'owner', 'program'].entries()) {
      if (at > 0) await job.send(`go ${at}`)
      start(name, name === 'owner' ? owner.jobs : jobs)
      await eventually(async () => effects.length > at && (await job.status()).state !== 'running')
    }
    await job.result()
    const { failures, losses, handovers } = await job.status()
    return [...effects, failures + losses + handovers]
  },
  ['program 1', 'owner 2', 'program 3', 0],
)

bothWays(
  'a job is dead at once for the error of a spent step or for its cause, and not for its text',
  async ({ agent }) => {
    let steps = 0
    const wrappers = [
      (error: Error) => error,
      (cause: Error) => new Error('not paid', { cause }),
      (error: Error) => new Error(error.message),
    ]
    const pay = () => Promise.reject(new Error(`declined ${++steps}`))
    agent.jobs.work<number>('q', ({ step, input }) =>
      step('pay', pay, { attempts: 1 }).catch((error) => Promise.reject(wrappers[input]?.(error))),
    )
    const attempts = []
    for (const index of wrappers.keys()) {
      const job = await agent.jobs.submit('q', index, { attempts: 3, backoffMs: 0 })
      attempts.push([await codeOf(() => job.result()), (await job.status()).attempt])
    }
    return [attempts, steps]
  },
  [
    [
      ['JOB_DEAD', 1],
      ['JOB_DEAD', 1],
      ['JOB_DEAD', 3],
    ],
    3,
  ],
)
