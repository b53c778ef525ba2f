// One order among 100,000 jobs in each store: a program searches for it, and a person approves it in three clicks.
// It prints the times of the searches. With SCREENSHOTS set to a folder, it saves a picture of each stage.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { silentLogger } from '@myelin/base'
import {
  dashboardLink,
  openBrowser,
  openMachine,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { brokerScene, nats, redis } from '@myelin/fixtures/jobs/broker-scene'
import { reaches } from '@myelin/fixtures/jobs/job-scene'
import type { ListOptions } from '@myelin/jobs'
import type { Job, NodeAgent } from '@myelin/node'
import type { Page } from 'playwright-core'

const jobCount = 100_000
const batchLength = 500
const verdict = 'The photo shows a broken lamp, so a refund of 240 euros is justified.'
const slowMs = 180_000
const openMs = 20_000
/** Of one core, while a page with a search is open. */
const loadMax = 0.2

/** Counts what the browser takes for a click, including Enter on a link or a button, and each Tab. */
const clickCounter = `
  window.clicks = 0
  addEventListener('click', () => { window.clicks += 1 }, true)
  addEventListener('keydown', ({ key }) => { window.clicks += Number(key === 'Tab') }, true)`

for (const kind of [undefined, redis, nats])
  test(`${kind?.name ?? 'SQLite'}: order 4711 is found among 100,000 jobs, and approved in three clicks`, {
    skip: withoutChromium || kind?.skip,
    timeout: 900_000,
  }, async (t) => {
    const server = await kind?.start()
    const broker = server && (await brokerScene(t, server.url))
    const machine = await openMachine(t, { jobs: broker?.settings ?? {}, logger: silentLogger })
    const context = await (await openBrowser(t)).newContext()
    t.after(() => server?.[Symbol.asyncDispose]())
    const order = await submitOrders(machine.agent)
    // In a broker, each search reads the jobs of the last 30 s again.
    if (broker) await sleep(30_000)
    // In a broker, another agent searches here, so that the page's search is a first one too.
    await searchByProgram(t, broker?.submitter ?? machine.agent)

    const page = await context.newPage()
    await page.addInitScript(clickCounter)
    await page.goto(await dashboardLink(machine))
    await approve(t, page)
    assert.equal(await page.evaluate('window.clicks'), 3)
    assert.equal(await order.result(), 'order 4711: approve')
    assert.equal((await order.history()).find(({ name }) => name === 'approval')?.by, 'Zoë')

    const second = await context.newPage()
    await second.goto(page.url())
    for (const tab of [page, second]) {
      await tab.getByRole('heading', { name: 'refund order-4711 done' }).waitFor()
      await tab.getByText(/Zoë at .* has sent: approve/).waitFor()
    }
    await photograph(second, 'approved')
  })

/** Only the orders around 4711 have a worker, and ask for an approval. */
async function submitOrders({ jobs }: NodeAgent): Promise<Job> {
  jobs.work<number>('refund', async ({ input, step, receive }) => {
    await step('ask the model', () => (input === 4711 ? verdict : 'There is no photo.'))
    const choices = ['approve', 'decline']
    const answer = await receive('approval', { question: `Refund order ${input}?`, choices })
    return `order ${input}: ${answer?.value}`
  })
  let wanted: Job | undefined
  const submit = async (order: number): Promise<void> => {
    const job = await jobs.submit(Math.abs(order - 4700) < 40 ? 'refund' : 'shipping', order, {
      idempotencyKey: `order-${order}`,
      labels: { customer: `c${order % 977}`, shop: order % 2 ? 'north' : 'south' },
    })
    if (order === 4711) wanted = job
  }
  for (let first = 0; first < jobCount; first += batchLength)
    await Promise.all(Array.from({ length: batchLength }, (_, at) => submit(first + at)))
  assert.ok(wanted)
  await reaches(wanted, 'delayed')
  return wanted
}

async function searchByProgram(t: TestContext, { jobs }: NodeAgent): Promise<void> {
  const searches: readonly (readonly [ListOptions, number])[] = [
    [{ search: '4711' }, 1],
    [{ search: '4711' }, 1],
    [{ search: '4711' }, 1],
    [{ idempotencyKey: 'order-4711' }, 1],
    [{ search: 'order', limit: 50 }, 50],
    [{ search: 'north south' }, 0],
    [{ search: 'order', state: 'dead' }, 0],
    [{ labels: { customer: 'north' } }, 0],
    [{ search: '?' }, 0],
  ]
  for (const [options, count] of searches) {
    const startMs = performance.now()
    const found = await jobs.list(options)
    t.diagnostic(`${JSON.stringify(options)}: ${Math.ceil(performance.now() - startMs)} ms`)
    assert.equal(found.length, count)
    if (count === 1) assert.equal(found[0]?.idempotencyKey, 'order-4711')
  }
}

/** Types only into what has the focus. */
async function approve(t: TestContext, page: Page): Promise<void> {
  await page.locator('input[type=search]:focus').waitFor({ timeout: slowMs })
  await page.getByText('Refund order').first().waitFor({ timeout: slowMs })
  await photograph(page, 'first')
  const startMs = performance.now()
  await page.keyboard.type('4711\n')
  const link = page.getByRole('table').getByRole('link', { name: 'order-4711' })
  await link.or(page.getByText('No job fits')).waitFor({ timeout: slowMs })
  assert.equal(await link.count(), 1, 'the page has claimed that no job fits')
  t.diagnostic(`on the page: ${Math.ceil(performance.now() - startMs)} ms`)
  await photograph(page, 'found')
  await leaveOpen(t)
  await link.click()
  await page.getByText(verdict).waitFor({ timeout: slowMs })
  await page.getByRole('textbox', { name: 'Your name' }).click()
  await page.keyboard.type('Zoë')
  await photograph(page, 'question')
  await page.getByRole('button', { name: /^approve/ }).click()
}

/** The agent runs in this process. It opens each job that it reads, so a busy broker would show here too. */
async function leaveOpen(t: TestContext): Promise<void> {
  const [before, delays] = [process.cpuUsage(), monitorEventLoopDelay()]
  delays.enable()
  await sleep(openMs)
  delays.disable()
  const { user, system } = process.cpuUsage(before)
  const load = (user + system) / 1000 / openMs
  t.diagnostic(
    `while it is open: ${Math.ceil(100 * load)} % of a core, blocked for at most ${Math.ceil(delays.max / 1e6)} ms`,
  )
  assert.ok(load < loadMax, `an open page takes ${load} cores`)
}

async function photograph(page: Page, name: string): Promise<void> {
  const folder = process.env.SCREENSHOTS
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 800 })
    const used = await page.evaluate<number>('document.documentElement.scrollWidth')
    assert.ok(used <= width, `the stage "${name}" is ${used} pixels wide`)
    if (folder) await page.screenshot({ path: join(folder, `order-${name}-${width}.png`) })
  }
}
