// What spans a whole tree of jobs: skipped time and the trace.

import assert from 'node:assert/strict'
import { AsyncLocalStorage } from 'node:async_hooks'
import { pathsOf, registerSdk } from '@myelin/fixtures/traces'
import { eventually } from '@myelin/testkit'
import { asleep, type Cases, range } from './cases.ts'

const hourMs = 3_600_000

export const treeCases: Cases = {
  'skipped time keeps the order of deadlines in a tree of jobs': async ({ jobs, hand }) => {
    const dayMs = 86_400_000
    // This worker does not skip by itself.
    hand.jobs.work<number>('nap', (job) =>
      job.sleep('nap', job.input * dayMs).then(() => job.input),
    )
    hand.jobs.work<number>('middle', (job) => job.child('nap', 'nap', job.input), {
      skipsTime: true,
    })
    hand.jobs.work('never', (job) => job.receive('nothing'))
    hand.jobs.work(
      'q',
      async (job) => {
        const order: unknown[] = []
        const note = (value: unknown) => order.push(value)
        await Promise.all([
          ...[7, 1, 3].map((days) => job.child(`child ${days}`, 'middle', days).then(note)),
          ...range(2).map((at) =>
            job.sleep(`own ${at}`, (2 + 3 * at) * dayMs).then(() => note(2 + 3 * at)),
          ),
        ])
        const late = job.sleep('limit', 30 * dayMs).then(() => 'late')
        return [...order, await Promise.race([job.child('silent', 'never'), late])]
      },
      { skipsTime: true },
    )
    assert.deepEqual(await (await jobs.submit('q')).result(), [1, 2, 3, 5, 7, 'late'])
  },

  'skipped time leaves a delayed child to the highest version': async ({ jobs, hand }) => {
    const options = { version: 2, skipsTime: true }
    hand.jobs.work('leaf', () => 'leaf', options)
    hand.jobs.work('q', (job) => job.child('later', 'leaf', 0, { delayMs: hourMs }), options)
    assert.equal(await (await jobs.submit('q')).result(), 'leaf')
  },

  'a child that no worker takes does not stop skipped time': async ({ jobs, hand }) => {
    const options = { skipsTime: true }
    hand.jobs.work('nap', (job) => job.sleep('nap', hourMs).then(() => 'slept'), options)
    hand.jobs.work(
      'q',
      (job) => Promise.race([job.child('a', 'nap'), job.child('b', 'unserved')]),
      options,
    )
    assert.equal(await (await jobs.submit('q')).result(), 'slept')
  },

  'a job, its steps and its children are in the trace of the submitter': async ({ jobs, hand }) => {
    using sdk = registerSdk()
    hand.jobs.work('leaf', (job) => job.step('pay', () => sdk.span('bank', () => {})))
    hand.jobs.work('q', async (job) => {
      await job.step('read', () => sdk.span('model', () => {}))
      await job.receive('go', { from: [job.submitter] })
      await job.child('refund', 'leaf')
    })
    const job = await sdk.span('order', () => jobs.submit('q'))
    await asleep(job)
    await job.send('go')
    await job.result()
    const run = 'order > send q > process q'
    const leaves = [`${run} > process leaf > step pay > bank`, `${run} > step read > model`]
    // The agent of an attached program shares this SDK, so both record `send` and `process`.
    const paths = () => pathsOf(sdk.spans()).map((path) => path.replace(/( > \w+ \w+)\1/g, '$1'))
    await eventually(() => leaves.every((leaf) => paths().includes(leaf)), { what: `${paths()}` })
    assert.equal(new Set(sdk.spans().map(({ traceId }) => traceId)).size, 1)
  },

  'each attempt of a step has the context of its caller': async ({ jobs, hand }) => {
    using sdk = registerSdk()
    const tenant = new AsyncLocalStorage<string>()
    const seen: string[] = []
    hand.jobs.work('q', async (job) => {
      await sdk.suppressed(() => job.step('private', () => sdk.span('prompt', () => {})))
      const ask = (name: string) =>
        job.step(
          name,
          ({ attempt }) => {
            seen.push(`${name} ${attempt}: ${sdk.user()} ${tenant.getStore()}`)
            if (attempt === 1) throw new Error('the model is busy')
          },
          { backoffMs: 1 },
        )
      await Promise.all(
        ['a', 'b'].map((name) => tenant.run(name, () => sdk.asUser(name, () => ask(name)))),
      )
    })
    await (await jobs.submit('q')).result()
    assert.deepEqual(seen.sort(), ['a 1: a a', 'a 2: a a', 'b 1: b b', 'b 2: b b'])
    assert.deepEqual(
      sdk.spans().filter(({ name }) => /private|prompt/.test(name)),
      [],
    )
  },
}
