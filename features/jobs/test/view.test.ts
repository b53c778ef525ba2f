// The view of the jobs as the dashboard gets it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { silentLogger } from '@myelin/base'
import { aborted, reaches, scene } from '@myelin/fixtures/jobs/job-scene'
import { openShop } from '@myelin/fixtures/jobs/shop-scene'
import type { Loose } from '@myelin/fixtures/shares/line-client'
import { defaultPolicy, type RoleRules } from '@myelin/guard'
import { eventually } from '@myelin/testkit'
import { PeerBackend } from '../src/feature/peer-backend.ts'
import { LocalBackend } from '../src/keeper/local-backend.ts'
import { viewOf } from './supplied-view.ts'

const slow = { tags: ['slow'] }
const quiet = { logger: silentLogger }

test('an action that comes too late says so, and changes nothing', slow, async (t) => {
  const agent = await scene(t).boot('shop', quiet)
  const { smallRefund, order, steps } = await openShop(agent)
  const { view, needs, page } = await viewOf(agent)
  const [answer, , retry] = (await needs()).cards.map((card: Loose) => card.actions[0])
  const [cancel] = (await page(['job', smallRefund.id])).actions
  await view.act('answer', { ...answer.given, text: 'no' })
  await assert.rejects(view.act('answer', { ...answer.given, text: 'yes' }), /has been answered/)
  assert.equal(await smallRefund.result(), 'refused')
  await assert.rejects(view.act('cancel', cancel.given), /has already ended/)
  await view.act('retry', retry.given)
  await eventually(() => steps.length === 5)
  await reaches(order, 'dead')
  await assert.rejects(view.act('retry', retry.given), /has changed meanwhile/)
  await assert.rejects(view.act('delete', retry.given), /has changed meanwhile/)
  await assert.rejects(view.act('pause', { queue: 'q', at: 'redis://127.0.0.1:1' }), /no jobs at/)
  assert.match((await page(['job', 'f'.repeat(32)])).summary, /no such job/)
})

test(
  'at a keeper, an agent sees only the jobs and inputs that its roles allow',
  slow,
  async (t) => {
    const { boot, guestOf } = scene(t)
    const policy = {
      member: defaultPolicy.member as RoleRules,
      manager: { sends: ['myelin-job-submit', 'myelin-job-manage'], receives: [] },
      client: { sends: ['myelin-job-submit'], receives: [] },
    }
    const keeper = await boot('keeper', { ...quiet, policy })
    const { order } = await openShop(keeper)
    const guest = async (role: string) => {
      const agent = await guestOf(keeper, role, { roles: [role], jobs: { at: 'keeper' } })
      return { agent, ...(await viewOf(agent)) }
    }
    const [member, manager, client] = [
      await guest('member'),
      await guest('manager'),
      await guest('client'),
    ]
    assert.match((await member.block('Input', ['job', order.id])).text, /lamp/)
    assert.equal((await member.needs()).cards.length, 3)
    const refused = await manager.block('Input', ['job', order.id])
    assert.equal(refused.text, '')
    assert.match(refused.empty, /myelin-job-work/)

    const own = await client.agent.jobs.submit('order', 'my own')
    await reaches(own, 'dead')
    const hidden = await client.page(['job', order.id])
    assert.deepEqual(hidden.blocks, [])
    assert.match(hidden.summary, /no such job/)
    assert.equal((await client.block('Input', ['job', own.id])).text, 'my own')
    const { cards, more } = await client.needs()
    assert.deepEqual([cards.map(({ key }: Loose) => key), more], [[own.id], []])
  },
)

test(
  'a question is found behind thousands of delayed jobs, and none is claimed absent before',
  slow,
  async (t) => {
    const agent = await scene(t).boot('shop', quiet)
    agent.jobs.work('q', (job) => job.receive('approval', { question: 'Go on?' }))
    const asking = await agent.jobs.submit('q')
    await reaches(asking, 'delayed')
    await Promise.all(
      Array.from({ length: 4500 }, () => agent.jobs.submit('q', 0, { delayMs: 3_600_000 })),
    )
    const { needs } = await viewOf(agent)
    const kinds = async () => (await needs()).cards.map(({ kind }: Loose) => kind)
    assert.deepEqual([await kinds(), await kinds()], [['Unknown'], ['Question']])
    const later = await agent.jobs.submit('q')
    await reaches(later, 'delayed')
    assert.deepEqual(await kinds(), ['Question', 'Question'])
    await asking.cancel()
    assert.deepEqual(await kinds(), ['Question'])
  },
)

test('questions beyond the first are counted, and have pages', slow, async (t) => {
  const agent = await scene(t).boot('shop', quiet)
  agent.jobs.work('q', (job) => job.receive('approval', { question: job.input }))
  for (let n = 0; n < 30; n += 1) {
    await reaches(await agent.jobs.submit('q', n === 0 ? 'x'.repeat(5000) : `n${n}`), 'delayed')
    // Jobs of one millisecond have no order.
    await sleep(2)
  }
  const { needs, block } = await viewOf(agent)
  const { cards, more } = await needs()
  assert.deepEqual([cards.length, more[0].count], [25, 5])
  assert.equal(cards[0].actions, undefined, 'what is not shown whole cannot be answered')
  const [whole] = (await block('waits', cards[0].title[0].to.path)).cards
  assert.deepEqual([whole.text.length, whole.actions.length], [5000, 1])
  const rest = await block('asking', ['asking'], { page: '2' })
  assert.deepEqual(
    rest.cards.map(({ text }: Loose) => text),
    ['n25', 'n26', 'n27', 'n28', 'n29'],
  )
})

test('the output is the end of what the last attempt has written', slow, async (t) => {
  const agent = await scene(t).boot('shop', quiet)
  const fails = Promise.withResolvers<void>()
  agent.jobs.work('q', async function* ({ attempt, signal }) {
    if (attempt === 1) {
      yield* ['a', 'b']
      await fails.promise
      throw new Error('again')
    }
    yield* ['c', 'd']
    await aborted(signal)
  })
  agent.jobs.work('long', async function* () {
    for (let n = 0; n < 20_000; n += 1) yield `line ${n} ${'.'.repeat(40)}\n`
  })
  const job = await agent.jobs.submit('q', 0, { backoffMs: 1 })
  const { block } = await viewOf(agent)
  const shows = (text: string) =>
    eventually(async () => (await block('output', ['job', job.id]))?.text === text)
  await shows('ab')
  fails.resolve()
  await shows('cd')
  const long = await agent.jobs.submit('long')
  await long.result()
  const whole = (await Array.fromAsync(long)).join('')
  await eventually(
    async () => (await block('output', ['job', long.id])).text === whole.slice(-16_000),
  )
  assert.match((await block('output', ['job', long.id])).note, /myelin job watch/)
})

test('lists and timelines come in pages that leave nothing out', slow, async (t) => {
  const agent = await scene(t).boot('shop', quiet)
  agent.jobs.work('steps', async (job) => {
    for (let n = 0; n < 120; n += 1) await job.step(`s${n}`, () => n)
  })
  const job = await agent.jobs.submit('steps')
  await job.result()
  const ids: string[] = []
  for (let n = 0; n < 120; n += 1) ids.unshift((await agent.jobs.submit('idle')).id)
  const { block } = await viewOf(agent)
  const walk = async (id: string, label: string, first: Loose) => {
    const keys: string[] = []
    for (let to = first; to !== undefined; ) {
      const { rows, spans, pages } = await block(id, to.path, to.query)
      keys.push(...(rows ?? spans).map(({ key }: Loose) => key))
      to = pages.find((one: Loose) => one.label === label)?.to
    }
    return keys
  }
  assert.deepEqual(await walk('jobs', 'Older', { query: { queue: 'idle' } }), ids)
  const names = await walk('timeline', 'Later', { path: ['job', job.id], query: { from: '0' } })
  assert.deepEqual(
    [...new Set(names)],
    Array.from({ length: 120 }, (_, n) => `step s${n}`),
  )
})

test(
  'a question counts while its job runs a step beside it, or has woken in a paused queue',
  slow,
  async (t) => {
    const agent = await scene(t).boot('shop', quiet)
    const { jobs } = agent
    jobs.work('busy', (job) =>
      Promise.all([
        job.receive('stop'),
        job.receive('ok', { question: 'Beside?' }),
        job.step('long', () => aborted(job.signal)),
      ]),
    )
    jobs.work('paused', (job) =>
      Promise.all([job.receive('ok', { question: 'Woken?' }), job.receive('poke')]),
    )
    await jobs.submit('busy')
    const woken = await jobs.submit('paused')
    const { needs } = await viewOf(agent)
    const texts = async () =>
      (await needs()).cards
        .flatMap(({ text }: Loose) => text ?? [])
        .sort()
        .join()
    await eventually(async () => (await texts()) === 'Beside?,Woken?')
    await jobs.pause('paused')
    await woken.send('poke')
    await reaches(woken, 'waiting')
    for (let look = 0; look < 3; look += 1) assert.equal(await texts(), 'Beside?,Woken?')
    assert.equal((await needs()).cards.length, 2, 'nobody has to send "stop"')
  },
)

test('many delayed jobs that come after a look hide no question', slow, async (t) => {
  const agent = await scene(t).boot('shop', quiet)
  agent.jobs.work('q', (job) => job.receive('approval', { question: 'Go on?' }))
  const delay = (count: number) =>
    Promise.all(
      Array.from({ length: count }, () => agent.jobs.submit('q', 0, { delayMs: 3_600_000 })),
    )
  await delay(1)
  const { needs } = await viewOf(agent)
  for (const [at, count] of [600, 3000].entries()) {
    assert.equal((await needs()).cards.length, at)
    await reaches(await agent.jobs.submit('q'), 'delayed')
    await delay(count)
    assert.equal((await needs()).cards.length, at + 1)
  }
})

test(
  'a journal that is slow to read offers no answer to what the job no longer asks',
  slow,
  async (t) => {
    const agent = await scene(t).boot('shop', quiet)
    agent.jobs.work('q', async (job) => {
      for (const euros of [5, 50_000])
        await job.receive(`refund ${euros}`, { question: `Refund ${euros}?` })
    })
    const job = await agent.jobs.submit('q')
    await reaches(job, 'delayed')
    const { view, block } = await viewOf(agent)
    const cards = async () => (await block('asking', ['asking'])).cards
    await view.act('answer', { ...(await cards())[0].actions[0].given, text: 'yes' })
    await eventually(async () => (await job.status()).sleep?.messages[0] === 'refund 50000')
    const [held, { journal }] = [Promise.withResolvers<void>(), LocalBackend.prototype]
    t.mock.method(LocalBackend.prototype, 'journal', function (this: LocalBackend, query: Loose) {
      return held.promise.then(() => journal.call(this, query))
    })
    assert.deepEqual(
      (await cards()).map(({ text, actions }: Loose) => [text, actions]),
      [['It is being read.', undefined]],
    )
    held.resolve()
    await eventually(async () => (await cards())[0].text === 'Refund 50000?')
  },
)

test('a keeper that is away hides no question of the agent’s own store', slow, async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('keeper', quiet)
  const agent = await guestOf(keeper, 'shop', { ...quiet, jobs: { at: 'keeper' } })
  agent.jobs.work('q', (job) => job.receive('ok', { question: 'Here?' }), { at: agent.id })
  await reaches(await agent.jobs.submit('q', 0, { at: agent.id }), 'delayed')
  await keeper.close()
  const { cards } = await (await viewOf(agent)).needs()
  assert.deepEqual(
    cards.map(({ kind }: Loose) => kind),
    ['Unknown', 'Question'],
  )
})

test('a far keeper sends a large input only when the person asks for it', slow, async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('keeper', quiet)
  keeper.jobs.work('q', (job) => job.receive('ok', { question: 'Accept this scan?' }))
  const job = await keeper.jobs.submit('q', 'x'.repeat(100_000))
  await reaches(job, 'delayed')
  const { input } = PeerBackend.prototype
  t.mock.method(PeerBackend.prototype, 'input', function (this: PeerBackend, query: Loose) {
    return sleep(100).then(() => input.call(this, query))
  })
  const { needs, block } = await viewOf(await guestOf(keeper, 'far', { jobs: { at: 'keeper' } }))
  const [card] = (await needs()).cards
  assert.deepEqual([card.text, card.actions.length], ['Accept this scan?', 1])
  assert.match(card.context[0][1].text, /It is large/)
  const { to } = (await block('Input', ['job', job.id])).empty
  assert.match((await block('Input', to.path, to.query)).text, /^x{10000}… \(90,000 more/)
  const [own] = (await (await viewOf(keeper)).needs()).cards
  assert.match(own.context[0][1].text, /^x{400}… \(99,600 more/)
})

test('among many queues, those in which something happens come first', slow, async (t) => {
  const agent = await scene(t).boot('shop', quiet)
  for (let n = 0; n < 30; n += 1) await agent.jobs.submit(`idle-${n}`)
  const { largeRefund } = await openShop(agent)
  const { block } = await viewOf(agent)
  const names = async (queues: string) =>
    (await block('queues', [], { queues })).rows.map(({ key }: Loose) => key)
  assert.deepEqual((await names('1')).slice(0, 3), ['order', largeRefund.queue, 'report'])
  assert.equal(new Set([...(await names('1')), ...(await names('2'))]).size, 34)
})
