// The pages of jobs offer only what can be done, count each thing once, and lead to what a person looks for.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { silentLogger } from '@myelin/base'
import {
  dashboardLink,
  openBrowser,
  openDashboard,
  openMachine,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { reaches } from '@myelin/fixtures/jobs/job-scene'
import { createAgent, type RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import type { Page } from 'playwright-core'

const inChromium = { skip: withoutChromium }
const quiet = { logger: silentLogger }
const choices = ['approve', 'reject']

const region = (page: Page, name: string) => page.getByRole('region', { name })
const visit = (page: Page, address: string) =>
  page.evaluate(`location.hash = ${JSON.stringify(address)}`)

test(
  'no answer is offered for a wait that has timed out, or that names another agent',
  inChromium,
  async (t) => {
    const machine = await openMachine(t, quiet)
    const { jobs, trust } = machine.agent
    await using boss = await createAgent({ name: 'boss' })
    await trust.add({
      agent: boss.id,
      name: 'boss',
      roles: ['approver'],
      source: 'manual',
      addedMs: 0,
    })
    const question = 'Pay?'
    const worker = jobs.work('late', (job) =>
      job.receive('ok', { question, choices, timeoutMs: 3000 }),
    )
    jobs.work('foreign', (job) => job.receive('ok', { question, choices, from: [boss.id] }))
    const [late, foreign] = [await jobs.submit('late'), await jobs.submit('foreign')]
    await reaches(late, 'delayed')
    await worker.close()
    await reaches(late, 'waiting')
    const page = await openDashboard(await openBrowser(t), machine)
    const buttons = page.getByRole('button', { name: /^approve/ })
    assert.equal(await buttons.count(), 0)
    for (const [job, says] of [
      [late, /It has timed out/],
      [foreign, /Only boss.* may answer/],
    ] as const) {
      await visit(page, `/jobs/job/${job.id}`)
      const card = page
        .getByRole('article')
        .filter({ hasText: job.queue })
        .filter({ hasText: question })
      assert.match((await card.textContent()) ?? '', says)
      assert.equal(await buttons.count(), 0)
    }
  },
)

test('a dead letter and a job whose code has changed each count once', inChromium, async (t) => {
  const machine = await openMachine(t, quiet)
  const { jobs, mail, trust } = machine.agent
  const paying = (name: string) => async (job: RunningJob) => {
    await job.step(name, () => 'paid')
    await job.receive('delivered')
  }
  const old = jobs.work('order', paying('pay'))
  const job = await jobs.submit('order')
  await reaches(job, 'delayed')
  await old.close()
  jobs.work('order', paying('charge'))
  await job.send('delivered')
  await eventually(async () => /changed code/.test(`${(await job.status()).sleep?.messages}`))
  await using away = await createAgent({ name: 'away' })
  await trust.add({ agent: away.id, name: 'away', roles: ['peer'], source: 'manual', addedMs: 0 })
  const stop = new AbortController()
  const terms = { receipt: 'stored', signal: stop.signal } as const
  const sending = mail.box.send(away.id, 'text', new Uint8Array(1), terms)
  await eventually(() => mail.box.stats.outbox.length > 0)
  stop.abort(new Error('given up'))
  await assert.rejects(sending)

  const page = await openDashboard(await openBrowser(t), machine)
  await page.getByRole('heading', { name: 'Needs you (2)' }).waitFor({ timeout: 15_000 })
  assert.equal(await page.getByRole('article').count(), 2)
  await visit(page, '/health')
  await page.getByText('their code has changed').waitFor()
  await page.getByText('1 dead letter:').waitFor()
  assert.equal(await page.getByText('--retry').count(), 0)
})

test('a chart has no value for the time in which no page was open', inChromium, async (t) => {
  const machine = await openMachine(t, quiet)
  await machine.agent.jobs.submit('idle')
  const page = await openDashboard(await openBrowser(t), machine, { view: '/jobs' })
  await visit(page, '/health')
  await sleep(22_000)
  await visit(page, '/jobs')
  const chart = region(page, 'Backlog')
  await chart.getByText('Values').click()
  await chart.getByRole('table').waitFor()
  assert.ok((await chart.locator('td').allTextContents()).includes(''))
})

test(
  'the page of a job leads with who decided, and opens results and children in place',
  inChromium,
  async (t) => {
    const machine = await openMachine(t, quiet)
    const { jobs } = machine.agent
    const report = Array.from({ length: 40 }, (_, n) => `line ${n} of the report`).join('\n')
    jobs.work('check', (job) => job.step('ask the bank', () => 'solvent'))
    jobs.work('research', async (job) => {
      for (let n = 0; n < 30; n += 1) await job.step(`turn ${n}`, () => n)
      await job.child('check the customer', 'check', 0)
      await job.receive('approval', {
        question: 'Pay? '.repeat(200),
        choices,
        timeoutMs: 3_600_000,
      })
      return report
    })
    const job = await jobs.submit('research', 0, { idempotencyKey: 'order-4711' })
    const [wait] = await eventually(
      async () => (await job.status()).sleep?.messages.length && job.waits(),
    )
    assert.ok(wait?.dueMs)
    const context = await (await openBrowser(t)).newContext({
      timezoneId: 'Asia/Tokyo',
      locale: 'en-GB',
      permissions: ['clipboard-read', 'clipboard-write'],
    })
    const page = await context.newPage()
    await page.goto(`${await dashboardLink(machine)}/jobs/job/${job.id}`)
    const heading = page.getByRole('heading', { level: 1, name: 'order-4711' })
    assert.match((await heading.textContent()) ?? '', /awaiting answer/)
    await eventually(async () => (await job.status()).dueMs)
    const local = new Date(wait.dueMs).toLocaleTimeString('en-GB', {
      timeZone: 'Asia/Tokyo',
      timeStyle: 'short',
    })
    await page.locator('.summary', { hasText: local }).waitFor()

    await job.answer(wait, 'approve', { by: 'Zoë' })
    await page
      .locator('.summary', { hasText: /It was done.*Zoë at laptop.* answered "approve"/ })
      .waitFor()
    await region(page, 'Decisions')
      .getByText(/^Zoë at laptop/)
      .waitFor()
    const result = page.getByRole('figure', { name: 'Result' })
    assert.equal(await result.getByText('line 39').count(), 0)
    await result.getByRole('button', { name: 'Copy' }).click()
    await page.getByText('Copied.').waitFor()
    assert.equal(await page.evaluate('navigator.clipboard.readText()'), report)
    await result.getByRole('button', { name: 'Show all 40 lines' }).click()
    await result.getByText('line 39').waitFor()

    assert.equal(await page.getByText('check the customer').count(), 1)
    await page.getByRole('link', { name: 'check the customer' }).click()
    await region(page, 'Timeline').getByText('ask the bank').waitFor()
    await heading.waitFor()

    await page.getByRole('button', { name: /^Delete:/ }).click()
    await page.getByRole('button', { name: 'Delete for good' }).click()
    await page.getByRole('heading', { name: 'Jobs of research' }).waitFor()
  },
)

test('the list finds titles and parts of keys, and hides children', inChromium, async (t) => {
  const machine = await openMachine(t, quiet)
  const { jobs } = machine.agent
  jobs.work('research', (job) =>
    Promise.all(Array.from({ length: 60 }, (_, n) => job.child(`page ${n}`, 'fetch', n))),
  )
  await jobs.submit('mail', 0, { idempotencyKey: 'order-4711' })
  await reaches(await jobs.submit('research', 0, { idempotencyKey: 'order-4711' }), 'delayed')
  const page = await openDashboard(await openBrowser(t), machine, { view: '/jobs' })
  const lists = (name: string, count: number) =>
    eventually(async () => (await region(page, name).getByRole('rowheader').count()) === count)
  await lists('Newest jobs', 2)
  const field = page.getByRole('searchbox')
  const [above, below] = [await field.boundingBox(), await region(page, 'Queues').boundingBox()]
  assert.ok(above && below && above.y < below.y)
  await page.getByRole('link', { name: 'Show them' }).click()
  await lists('Newest jobs', 50)
  for (const [text, count] of [
    ['research order-4711', 1],
    ['471', 2],
  ] as const) {
    await field.fill(text)
    await field.press('Enter')
    await lists('Search', count)
  }
})

test('a page whose key the agent has lost says that it has restarted', inChromium, async (t) => {
  const page = await openDashboard(await openBrowser(t), await openMachine(t))
  await page.evaluate("sessionStorage.setItem('myelin-page-key', 'of an earlier run')")
  await visit(page, '/health')
  await page.getByText('The agent has restarted').waitFor()
})
