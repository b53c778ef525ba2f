// Keys, labels, choices and contracts.

import assert from 'node:assert/strict'
import { contract } from '@myelin/base/contracts'
import { type ListOptions, type RunningJob, replayJob } from '@myelin/jobs'
import { eventually } from '@myelin/testkit'
import { z } from 'zod'
import { asleep, type Cases } from './cases.ts'

const refund = contract({
  name: 'refund',
  input: z.object({ order: z.number(), reason: z.string().default('none') }),
  output: z.object({ at: z.coerce.date(), euros: z.number() }),
})

export const nameCases: Cases = {
  'a handler has its labels after a sleep and in a replay, and a child has none': async ({
    jobs,
    hand,
  }) => {
    const handler = async ({ labels, child }: RunningJob) => [
      labels,
      await child(`for ${labels.shop}`, 'leaf'),
    ]
    hand.jobs.work('q', handler, { keepRunsMs: 0 })
    hand.jobs.work('leaf', ({ labels }) => labels)
    const job = await jobs.submit('q', 0, { labels: { shop: 'north' } })
    assert.deepEqual(await job.result(), [{ shop: 'north' }, {}])
    await replayJob('q', handler, await job.export())
  },

  'lists show keys and labels, and searches find them': async ({ jobs }) => {
    const order = (number: number, queue = 'q') =>
      jobs.submit(queue, number, {
        idempotencyKey: `order-${number}`,
        labels: { customer: number % 2 ? 'Zoë Weiß' : 'Bo', shop: 'north' },
      })
    const found = async (options: ListOptions) =>
      (await jobs.list(options)).map(({ idempotencyKey, id }) => idempotencyKey ?? id)
    const plain = await jobs.submit('q')
    assert.deepEqual(await found({ search: '4711' }), [])
    for (const number of [4711, 47110, 14711]) await order(number)
    const other = await order(4712, 'other')
    assert.partialDeepStrictEqual(await other.status(), {
      idempotencyKey: 'order-4712',
      labels: { customer: 'Bo', shop: 'north' },
    })
    assert.deepEqual(await found({ queue: 'q' }), [
      'order-14711',
      'order-47110',
      'order-4711',
      plain.id,
    ])
    for (const search of ['4711', 'Order 4711', 'order-4711', 'zoë 4711'])
      assert.deepEqual(await found({ search }), ['order-4711'], search)
    for (const search of [plain.id, plain.id.slice(0, 14), `…${plain.id.slice(-8)}`])
      assert.deepEqual(await found({ search }), [plain.id], search)
    for (const [search, keys] of [
      ['*4711*', ['order-14711', 'order-47110', 'order-4711']],
      ['*OTH rder-47*', ['order-4712']],
      [`*q …${plain.id.slice(-8)}*`, [plain.id]],
      ['*%*', []],
    ] as const)
      assert.deepEqual(await found({ search }), keys, search)
    assert.deepEqual(await found({ search: '*711*', labels: { customer: 'Bo' } }), ['order-47110'])
    assert.deepEqual(await found({ idempotencyKey: 'order-4711' }), ['order-4711'])
    assert.deepEqual(await found({ idempotencyKey: 'order 4711' }), [])
    assert.deepEqual(await found({ labels: { customer: 'Bo' } }), ['order-4712', 'order-47110'])
    assert.deepEqual(await found({ labels: { shop: 'Bo' } }), [])
    assert.deepEqual(await found({ search: 'north', before: other.id, limit: 1 }), ['order-14711'])
    assert.deepEqual(await found({ search: 'north', queue: 'other' }), ['order-4712'])
    await other.cancel()
    assert.deepEqual(await found({ search: 'north', state: 'cancelled' }), ['order-4712'])
    await other.delete()
    assert.deepEqual(await found({ search: '4712' }), [])
    await jobs.submit('other', 1, { idempotencyKey: 'order-4712', labels: { shop: 'south' } })
    assert.deepEqual(await found({ search: 'south' }), ['order-4712'])
    for (const labels of [{ order: 4711 }, { 'a b': 'c' }, ['a'], { a: '' }] as never[])
      await assert.rejects(jobs.submit('q', 0, { labels }), { code: 'JOB_INPUT' })
  },

  'a wait with choices takes no other value, and the history names the person': async ({
    jobs,
    hand,
  }) => {
    hand.jobs.work('q', async ({ receive, submitter }) => {
      const options = { choices: ['yes', 'no'], from: [submitter] } as const
      const answer = await receive('approve', { ...options, question: 'Refund?' })
      const value: 'yes' | 'no' | undefined = answer?.value
      return [value, (await receive('again', options))?.value]
    })
    const job = await jobs.submit('q')
    const wait = await eventually(async () => (await job.waits())[0])
    assert.deepEqual(wait.choices, ['yes', 'no'])
    await assert.rejects(job.answer(wait, 'Yes'), {
      code: 'JOB_INPUT',
      message: /only "yes", "no"/,
    })
    await job.send('again', 'No')
    await job.answer(wait, 'yes', { by: 'Zoë' })
    await eventually(async () => /none of the choices/.test(`${(await job.status()).error}`))
    await job.answer('again', 'no')
    assert.deepEqual(await job.result(), ['yes', 'no'])
    assert.equal((await job.history()).find(({ name }) => name === 'approve')?.by, 'Zoë')
  },

  'a contract types and checks a queue, and a refusal is not retried': async ({ jobs, hand }) => {
    const inputs: unknown[] = []
    hand.jobs.work(refund, async function* ({ input }) {
      yield inputs.push(input)
      return { at: new Date(0), euros: input.order === 13 ? ('all' as never) : input.order }
    })
    hand.jobs.work('parent', async (job) =>
      (await job.child('a', refund, job.input as never)).at.getTime(),
    )
    assert.deepEqual(await (await jobs.submit(refund, { order: 7 })).result(), {
      at: new Date(0),
      euros: 7,
    })
    assert.equal(await (await jobs.submit('parent', { order: 8 })).result(), 0)
    // @ts-expect-error: the order is a number.
    await assert.rejects(jobs.submit(refund, { order: '7' }), {
      code: 'JOB_INPUT',
      message: /order: /,
    })
    for (const [queue, input, says] of [
      ['refund', { order: '7' }, /the input of "refund" does not fit its contract: order: /],
      ['parent', { order: '7' }, /the input of "refund" does not fit its contract: order: /],
      ['refund', { order: 13 }, /the result of "refund" does not fit its contract: euros: /],
    ] as const) {
      const job = await jobs.submit(queue, input)
      await assert.rejects(job.result(), { code: 'JOB_DEAD', message: says })
      assert.equal((await job.status()).attempt, 1)
    }
    assert.deepEqual(
      inputs,
      [7, 8, 13].map((order) => ({ order, reason: 'none' })),
    )
  },

  'a stricter contract lets a job that has begun wait, and refuses a new one': async ({
    jobs,
    hand,
  }) => {
    const stricter = contract({ name: 'q', input: z.object({ order: z.number() }) })
    const old = hand.jobs.work('q', (job) =>
      job.receive('go', { from: [job.submitter] }).then(() => 1),
    )
    const job = await jobs.submit('q', 7)
    await asleep(job)
    await old.close()
    hand.jobs.work(stricter, () => 2)
    await job.send('go')
    await eventually(async () =>
      /code has changed.*its contract/.test(`${(await job.status()).error}`),
    )
    await assert.rejects((await jobs.submit('q', 7)).result(), { code: 'JOB_DEAD' })
    assert.notEqual((await job.status()).state, 'dead')
  },
}
