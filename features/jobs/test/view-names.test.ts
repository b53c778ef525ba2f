// The search, the choices and the results of steps in the view of the jobs.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { reaches, scene } from '@myelin/fixtures/jobs/job-scene'
import type { Loose } from '@myelin/fixtures/shares/line-client'
import { VirtualClock } from '@myelin/testkit'
import { beingRead } from '../src/feature/view/readings.ts'
import { SearchResults } from '../src/feature/view/search-results.ts'
import { viewOf } from './supplied-view.ts'

async function openView(t: TestContext) {
  const agent = await scene(t).boot('shop', { logger: silentLogger })
  // The view is supplied once the feature is in use.
  await agent.jobs.queues()
  return { jobs: agent.jobs, ...(await viewOf(agent)) }
}

test('a search lists the jobs with all its words, and their keys lead to them', async (t) => {
  const { jobs, block, page } = await openView(t)
  const labels = { shop: 'north' }
  const order = await jobs.submit('q', 0, { idempotencyKey: 'order-4711', labels })
  const longer = await jobs.submit('q', 0, { idempotencyKey: 'order-47110' })
  const plain = await jobs.submit('other')
  const found = async (query: object) =>
    (await block('jobs', [], query)).rows.map(({ key }: Loose) => key)
  for (const id of ['4711', 'q order-4711', ' North order ', order.id, `…${order.id.slice(-8)}`])
    assert.deepEqual(await found({ id }), [order.id], id)
  for (const query of [{ id: '471' }, { id: '4711', match: 'parts' }])
    assert.deepEqual(await found(query), [longer.id, order.id])
  assert.deepEqual(await found({ id: plain.id.slice(-8) }), [plain.id])
  for (const query of [{ id: '4712' }, { id: '%' }, { id: '4711', state: 'dead' }])
    assert.equal((await block('jobs', [], query)).empty, 'No job fits.')
  assert.deepEqual(await found({ id: '4711', queue: 'other' }), [])
  assert.match((await block('jobs', [], { id: 'x'.repeat(5000) })).empty, /search/)
  const [link, , rest] = (await block('jobs', [], { id: '4711' })).rows[0].cells[1]
  assert.deepEqual([link.text, rest.text], ['order-4711', 'shop=north'])
  assert.equal((await page(link.to.path)).title[0], 'q order-4711 ')
})

test('the pages of a search leave nothing out', { tags: ['slow'] }, async (t) => {
  const { jobs, block } = await openView(t)
  const submit = (n: number) => jobs.submit('q', n, { labels: { shop: n % 7 ? 'north' : 'south' } })
  await Promise.all(Array.from({ length: 700 }, (_, n) => submit(n)))
  const ids = (await jobs.list({ search: 'north', limit: 1000 })).map(({ id }) => id)
  assert.equal(new Set(ids).size, 600)
  const keys: string[] = []
  for (let query = { id: 'north' }; query !== undefined; ) {
    const { rows, pages } = await block('jobs', [], query)
    keys.push(...rows.map(({ key }: Loose) => key))
    query = pages.find(({ label }: Loose) => label === 'Older')?.to.query
  }
  assert.deepEqual(keys, ids)
})

test('a slow search is said to be in progress, and is not repeated at each look', async () => {
  const clock = new VirtualClock()
  const searches = new SearchResults(clock)
  const reads: PromiseWithResolvers<string>[] = []
  const read = () => (reads[reads.push(Promise.withResolvers()) - 1] as Loose).promise
  const look = async (ms = 2000) => {
    const reading = searches.of('4711', read)
    await clock.advance(ms)
    return await reading
  }
  assert.equal((await look()).says, beingRead.says)
  reads[0]?.resolve('first')
  await clock.advance(1)
  for (let n = 0; n < 14; n += 1) assert.equal((await look(1000)).value, 'first')
  assert.equal(reads.length, 1)
  await clock.advance(60_000)
  assert.deepEqual(await look(), beingRead, 'an old result is no answer')
  reads[1]?.resolve('second')
  await clock.advance(1)
  assert.equal((await look()).value, 'second')
})

test('a choice stays text, and the timeline names the person', async (t) => {
  const { jobs, view, block } = await openView(t)
  const choices = ['1', 'true', ' "a" ']
  jobs.work('q', async (job) => (await job.receive('pick', { question: 'Which?', choices }))?.value)
  for (const [at, by] of [' Zoë ', '', ' '].entries()) {
    const job = await jobs.submit('q')
    await reaches(job, 'delayed')
    const { actions } = (await block('waits', ['job', job.id])).cards[0]
    assert.deepEqual(
      actions.map(({ label, field, namesPerson }: Loose) => [label, field, namesPerson]),
      choices.map((choice) => [choice, undefined, true]),
    )
    await assert.rejects(view.act('answer', { ...actions[at].given, choice: 'other' }), /only "1"/)
    await view.act('answer', { ...actions[at].given, by })
    assert.equal(await job.result(), choices[at])
    const [{ note }] = (await block('timeline', ['job', job.id])).spans
    assert.equal(note.join(''), `${at ? '' : 'Zoë at '}ann has sent: ${choices[at]} · Asks: Which?`)
  }
})

test('the timeline has the results of steps, and a long one opens in place', async (t) => {
  const { jobs, block } = await openView(t)
  const long = 'a&b #1?'
  jobs.work('q', async ({ step }) => {
    await step('short', () => ({ euros: 240 }))
    await step('none', () => {})
    await step(long, () => 'x'.repeat(12_000))
  })
  const job = await jobs.submit('q')
  await job.result()
  const [short, none, cut] = (await block('timeline', ['job', job.id])).spans
  assert.deepEqual(
    [short.note, none.note],
    [['Result: ', { text: '{ euros: 240 }', isCode: true, copy: true }], undefined],
  )
  assert.match(cut.note[1].text, /^x{240}… \(11,760 more/)
  assert.deepEqual([short.fold, cut.listings], [undefined, undefined])
  const [, , open] = (await block('timeline', ['job', job.id], { open: cut.fold })).spans
  assert.match(open.listings[0].text, /^x{10000}… \(2,000 more/)
})

test('a hostile key or label is found, and is only ever text', async (t) => {
  const { jobs, block, page } = await openView(t)
  const idempotencyKey = '<img src=x onerror=alert(1)>\u202e1174'
  const labels = { note: `"%_\\' OR 1=1 --`, constructor: '\u200f</a>' }
  const job = await jobs.submit('q', 0, { idempotencyKey, labels })
  await jobs.submit('q', 0, { labels: { note: 'plain' } })
  for (const options of [{ idempotencyKey }, { labels }, { search: labels.note }])
    assert.deepEqual(
      (await jobs.list(options)).map(({ id }) => id),
      [job.id],
    )
  const { rows } = await block('jobs', [], { id: idempotencyKey })
  assert.deepEqual(rows[0].cells[1][0], {
    text: idempotencyKey,
    to: { path: ['job', job.id], query: { at: 'this agent' } },
  })
  const [title] = (await page(['job', job.id])).title
  assert.match(title, /^q <img .*1174 $/)
  assert.doesNotMatch(title, /\u202e/)
})
