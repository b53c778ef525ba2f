// A page as the submitter of jobs.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { contract } from '@myelin/base/contracts'
import { eventually } from '@myelin/testkit'
import { z } from 'zod'
import { jobs } from '../src/features/jobs.ts'
import { openDesk, pagesOf } from './page-scene.ts'

const shout = contract({ name: 'shout', input: z.string(), output: z.string() })

test('a page reads its job through a lost connection and a reload, and no other page can', async (t) => {
  const [desk, openPage] = [await openDesk(t), pagesOf(t)]
  const gate = Promise.withResolvers<void>()
  desk.jobs.work(shout, async function* (job) {
    yield 'one'
    await gate.promise
    yield 'two'
    const name = await job.receive('name', { question: 'Who?', from: [job.submitter] })
    return `${job.input} ${name?.value}`.toUpperCase()
  })
  const first = await openPage({ home: 'jobs', features: [jobs] })
  await assert.rejects(first.jobs.list(), { code: 'JOB_INPUT', message: /join or visit/ })
  await first.join(await desk.invite())
  // @ts-expect-error
  await assert.rejects(first.jobs.submit(shout, 7), { code: 'JOB_INPUT' })
  const submitted = await first.jobs.submit(shout, 'hello')
  const parts = submitted.parts()
  assert.equal((await parts.next()).value, 'one')
  const waiting = parts.next()
  await desk.disconnect(first.id)
  gate.resolve()
  assert.equal((await waiting).value, 'two')
  await first.close()
  await assert.rejects(submitted.result(), { code: 'JOB_CLOSED' })

  const second = await openPage({ home: 'jobs', features: [jobs] })
  const [listed] = await second.jobs.list()
  const job = await second.jobs.get(String(listed?.id))
  await eventually(async () => (await job.waits()).length === 1)
  for (const wait of await job.waits()) await job.answer(wait, 'ada')
  assert.equal(await job.result(), 'HELLO ADA')
  assert.deepEqual(await Array.fromAsync(job), ['one', 'two'])
  assert.equal(await (await second.jobs.submit('idle')).cancel(), true)

  const stranger = await openPage({ features: [jobs] })
  await stranger.join(await desk.invite())
  await assert.rejects(stranger.jobs.get(job.id), { code: 'JOB_UNKNOWN' })
})

test('a page with two agents names the keeper, and a plain visitor is refused', async (t) => {
  const [one, other] = [await openDesk(t), await openDesk(t, { name: 'other' })]
  const page = await pagesOf(t)({ features: [jobs] })
  await page.visit(async () => new Response(await one.invite({ user: 'ada' })))
  await assert.rejects(page.jobs.submit('idle'), { code: 'JOB_FORBIDDEN' })
  await page.visit(async () => new Response(await other.invite({ user: 'ada', roles: ['peer'] })))
  await assert.rejects(page.jobs.submit('idle'), { code: 'JOB_INPUT', message: /several/ })
  const { id } = await page.jobs.submit('idle', 1, { at: 'other' })
  assert.equal((await (await other.jobs.get(id)).status()).state, 'waiting')
})
