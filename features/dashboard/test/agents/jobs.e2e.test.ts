// What a person does with jobs, by keyboard alone, in each store. Every `press` counts as a click.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { silentLogger } from '@myelin/base'
import {
  goTo,
  openBrowser,
  openDashboard,
  openMachine,
  press,
  tabTo,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { brokerScene, nats, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { reaches } from '@myelin/fixtures/jobs/job-scene'
import { openShop } from '@myelin/fixtures/jobs/shop-scene'
import { eventually } from '@myelin/testkit'

const servers = { Redis: await sharedServer(redis), NATS: await sharedServer(nats) }
const short = ({ id }: { id: string }) => `…${id.slice(-8)}`

for (const { name, skip } of [{ name: 'SQLite', skip: false } as const, redis, nats]) {
  const inChromium = { skip: withoutChromium || skip }
  const open = async (t: TestContext) => {
    const jobs = name === 'SQLite' ? {} : (await brokerScene(t, servers[name].url)).settings
    const machine = await openMachine(t, { jobs })
    const shop = await openShop(machine.agent)
    const page = await openDashboard(await openBrowser(t), machine)
    const link = (label: string | RegExp) => page.getByRole('link', { name: label }).first()
    const button = (label: string | RegExp) => page.getByRole('button', { name: label })
    return { ...shop, agent: machine.agent, page, link, button }
  }

  test(
    `${name}: the right one of two refunds is approved, and the reason of a wait is found`,
    inChromium,
    async (t) => {
      const { page, link, agent, smallRefund, largeRefund, report } = await open(t)
      await page.getByRole('heading', { name: 'Needs you (4)' }).waitFor()
      const card = page.getByRole('article').filter({ hasText: 'Refund 5 euros' })
      await tabTo(page, card.getByRole('textbox', { name: 'Answer to' }))
      await page.keyboard.type('yes\n')
      assert.equal(await smallRefund.result(), 'refunded 5')
      await card.waitFor({ state: 'detached' })
      assert.equal((await largeRefund.waits()).length, 1)
      assert.equal((await smallRefund.history()).at(-1)?.from, agent.id)

      await press(page, link('Jobs'))
      await press(page, link(short(report)))
      await page.getByText('is waiting: no worker serves the queue "printer"').waitFor()
      await page.getByRole('region', { name: 'Input' }).getByText('December').waitFor()
      await page.reload()
      await page.getByRole('heading', { name: `report ${short(report)}` }).waitFor()
    },
  )

  test(
    `${name}: a failed step is retried, alone or with the steps before it`,
    inChromium,
    async (t) => {
      const { page, link, button, order, bank, steps } = await open(t)
      await page.getByRole('article').getByText('the bank answers 503').waitFor()
      await press(page, link(`order ${short(order)}`))
      await press(page, button('Retry from here: reserve the goods'))
      assert.deepEqual(
        steps,
        ['reserve', 'charge', 'charge'],
        'one click repeats no work that is done',
      )
      await press(page, button('Run this and all after it again'))
      await eventually(() => steps.length === 6)
      await reaches(order, 'dead')
      bank.isUp = true
      await page.reload()
      await press(page, button('Retry from here: charge the card'))
      await page.getByRole('region', { name: 'Result' }).getByText('paid').waitFor()
      assert.deepEqual(steps.slice(3), ['reserve', 'charge', 'charge', 'charge'])
    },
  )

  test(`${name}: output is live, a queue pauses, and a job is cancelled`, inChromium, async (t) => {
    const { page, link, button, agent } = await open(t)
    const more = Promise.withResolvers<void>()
    agent.jobs.work('story', async function* ({ signal }) {
      yield 'Once <b>upon</b>'
      await more.promise
      yield ' a \u202etime'
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
    })
    const story = await agent.jobs.submit('story')
    await press(page, link('Jobs'))
    await press(page, link(short(story)))
    const output = page.getByRole('region', { name: 'Output' })
    await output.getByText('Once <b>upon</b>').waitFor()
    more.resolve()
    await output.getByText('Once <b>upon</b> a [U+202E]time').waitFor()
    await press(page, button('Pause the queue'))
    await button('Resume the queue').waitFor()
    assert.equal((await story.status()).isPaused, true)
    await press(page, button(/^Cancel:/))
    await press(page, button('Cancel this job'))
    await reaches(story, 'cancelled')
    await page.getByText('It was cancelled').waitFor()
  })
}

test('Redis: a page says why while the broker is away, and never that all is well', {
  skip: withoutChromium || redis.skip,
}, async (t) => {
  await using server = await redis.start()
  const { settings } = await brokerScene(t, server.url)
  const machine = await openMachine(t, { jobs: settings, logger: silentLogger })
  const job = await machine.agent.jobs.submit('idle', 0, { delayMs: 3_600_000 })
  const page = await openDashboard(await openBrowser(t), machine, { view: `/jobs/job/${job.id}` })
  await server[Symbol.asyncDispose]()
  await page
    .getByRole('alert')
    .getByText(/out of date/)
    .waitFor()
  assert.doesNotMatch((await page.getByRole('alert').textContent()) ?? '', /takes long/)
  await goTo(page, 'Needs you')
  await page.getByText('does not tell whether jobs wait there').waitFor()
})
