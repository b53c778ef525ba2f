// An action applies to what the person saw, also while another window changes the page.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { silentLogger } from '@myelin/base'
import { defineFeature, type ViewAction } from '@myelin/feature'
import {
  aimAt,
  openBrowser,
  openDashboard,
  openMachine,
  openTwoWindows,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { reaches } from '@myelin/fixtures/jobs/job-scene'
import type { Job, NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import type { Page } from 'playwright-core'

const inChromium = { skip: withoutChromium }
const quiet = { logger: silentLogger }
/** A click that has done something has reached the agent after this time. */
const arrivalMs = 500

async function askingOrders({ jobs }: NodeAgent): Promise<readonly Job[]> {
  jobs.work<number>('order', async ({ input, receive }) => {
    const choices = ['approve', 'reject']
    return (await receive('approval', { question: `Charge order ${input}?`, choices }))?.value
  })
  const orders: Job[] = []
  for (const number of [1, 2, 3]) {
    orders.push(await jobs.submit('order', number, { idempotencyKey: `order-${number}` }))
    await reaches(orders.at(-1) as Job, 'delayed')
  }
  return orders
}

/** The keys are `north-0`, `north-1`, and then `south-2` and so on. */
async function deadJobs({ jobs }: NodeAgent, count: number): Promise<void> {
  const worker = jobs.work('mail', () => Promise.reject(new Error('no route')))
  for (let n = 0; n < count; n += 1) {
    const idempotencyKey = `${n < 2 ? 'north' : 'south'}-${n}`
    await reaches(await jobs.submit('mail', n, { idempotencyKey, attempts: 1 }), 'dead')
  }
  await worker.close()
}

/** A view with a row for each of `rows`, of which an action removes one. */
async function openList(t: TestContext, rows: string[], more: Partial<ViewAction> = {}) {
  const done: string[] = []
  const actionsOf = (key: string): ViewAction[] => [
    { name: 'approve', label: 'Approve this program', about: key, given: { key }, ...more },
    { name: 'reject', label: 'Reject', about: key, given: { key } },
  ]
  const list = defineFeature({
    name: 'list',
    isConfigured: () => true,
    open: () => ({
      health: () => [],
      forgetPeer: async () => ({ remaining: [], unchecked: [] }),
      end: () => {},
    }),
    dashboardView: {
      title: 'List',
      open: async () => ({
        isUsed: () => true,
        page: async () => ({
          title: 'List',
          blocks: [
            {
              id: 'rows',
              kind: 'timeline',
              spans: rows.map((key) => ({
                key,
                name: key,
                state: 'open',
                tone: 'quiet',
                startMs: 0,
                endMs: 1,
                actions: actionsOf(key),
              })),
            },
            {
              id: 'card',
              kind: 'cards',
              cards: [
                {
                  key: 'card',
                  kind: 'Approval',
                  tone: 'warning',
                  title: 'card',
                  actions: actionsOf('card'),
                },
              ],
            },
          ],
        }),
        act: async (name, { key = '' }) => {
          done.push(`${name} ${key}`)
          if (rows.includes(key)) rows.splice(rows.indexOf(key), 1)
          return 'Done.'
        },
      }),
    },
  })
  return { done, machine: await openMachine(t, { features: [list] }) }
}

const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name }).first()

test(
  'a click on a question that another window has answered approves no other',
  inChromium,
  async (t) => {
    const machine = await openMachine(t, quiet)
    const [first, ...others] = await askingOrders(machine.agent)
    const [ann, bo] = await openTwoWindows(t, machine)
    const approve = await aimAt(button(bo, /^approve: order order-1/))
    const next = button(bo, /^approve: order order-2/)
    const box = await next.boundingBox()
    await ann.getByRole('textbox', { name: 'Your name' }).first().fill('Ann')
    await button(ann, /^reject: order order-1/).click()
    await bo.getByRole('heading', { name: 'Needs you (2)' }).waitFor()
    await approve()
    await sleep(arrivalMs)
    for (const order of others) assert.equal((await order.waits()).length, 1)
    assert.equal(await first?.result(), 'reject')
    await bo.getByText(/^Ann at laptop.* answered "reject"/).waitFor()
    assert.deepEqual(await next.boundingBox(), box, 'the answered card keeps its height')
    await bo.getByText('Charge order 1?').waitFor({ state: 'detached' })
    await next.click()
    assert.equal(await others[0]?.result(), 'approve')
  },
)

test('a second click after an answer declines no other order', inChromium, async (t) => {
  const machine = await openMachine(t, quiet)
  const [, ...others] = await askingOrders(machine.agent)
  const page = await openDashboard(await openBrowser(t), machine)
  const reject = await aimAt(button(page, /^reject: order order-1/))
  await reject()
  await page.getByRole('heading', { name: 'Needs you (2)' }).waitFor()
  await reject()
  await sleep(arrivalMs)
  for (const order of others) assert.equal((await order.waits()).length, 1)
})

test('a button that has just moved under the pointer takes no click', inChromium, async (t) => {
  const { machine, done } = await openList(t, ['a', 'b'])
  const [ann, bo] = await openTwoWindows(t, machine, '/list')
  const approve = await aimAt(button(bo, 'Approve this program: a'))
  // The click comes with the frame in which the row has gone, however slow this machine is.
  const { x, y, width, height } =
    (await button(bo, 'Approve this program: a').boundingBox()) ?? assert.fail()
  const hit = bo.evaluate(`new Promise((resolve) => new MutationObserver(() => {
    if (document.querySelector('[aria-label="Reject: a"]')) return
    document.elementFromPoint(${x + width / 2}, ${y + height / 2}).closest('button, li').click()
    resolve()
  }).observe(document.body, { subtree: true, childList: true }))`)
  await button(ann, 'Reject: a').click()
  await hit
  await sleep(arrivalMs)
  assert.deepEqual(done, ['reject a'])
  await aimAt(button(bo, 'Approve this program: b'))
  await approve()
  await eventually(() => done.includes('approve b'))
})

test('a confirmation moves no button, so "Reject" keeps its click', inChromium, async (t) => {
  const { machine, done } = await openList(t, [], { confirm: 'Run it' })
  const page = await openDashboard(await openBrowser(t), machine, { view: '/list' })
  for (const width of [1280, 280]) {
    await page.setViewportSize({ width, height: 800 })
    const reject = await aimAt(button(page, 'Reject'))
    const box = await button(page, 'Reject').boundingBox()
    await button(page, 'Approve').click()
    await button(page, 'Run it').waitFor()
    assert.deepEqual(await button(page, 'Reject').boundingBox(), box)
    await reject()
    await eventually(() => done.length > 0)
    assert.deepEqual(done.splice(0), ['reject card'])
  }
  await button(page, 'Approve').dblclick()
  await sleep(arrivalMs)
  assert.deepEqual(done, [], 'a double click confirms nothing')
})

test(
  'the actions on dead jobs act on those that are listed, and name their number',
  inChromium,
  async (t) => {
    const machine = await openMachine(t, quiet)
    const { jobs } = machine.agent
    await deadJobs(machine.agent, 8)
    const count = async (state: 'dead' | 'waiting') => (await jobs.list({ state })).length
    const view = '/jobs?queue=mail&state=dead&id=north'
    const page = await openDashboard(await openBrowser(t), machine, { view })
    await button(page, /^Delete.* dead jobs/).dblclick()
    const confirmation = button(page, /^Delete .*for good/)
    await sleep(arrivalMs)
    assert.equal(await count('dead'), 8, 'a double click confirms nothing')
    const label = await confirmation.textContent()
    await confirmation.click()
    await eventually(async () => (await count('dead')) < 8)
    assert.deepEqual([await count('dead'), label], [6, 'Delete 2 jobs for good'])
    await page.waitForURL(/match=words/)

    await page.getByRole('searchbox').fill('south-5')
    await page.keyboard.press('Enter')
    await button(page, 'Retry 1 dead job').click()
    await button(page, 'Run 1 job again').click()
    await page.getByText('Retried 1 job.').waitFor()
    assert.deepEqual([await count('dead'), await count('waiting')], [5, 1])
  },
)

test(
  'selected jobs are changed together, each by the action that fits it',
  inChromium,
  async (t) => {
    const machine = await openMachine(t, quiet)
    const { jobs } = machine.agent
    await deadJobs(machine.agent, 3)
    const waiting = await jobs.submit('idle')
    const page = await openDashboard(await openBrowser(t), machine, { view: '/jobs' })
    await page.getByRole('checkbox', { name: 'Select each listed job' }).check()
    await page.getByRole('row', { name: 'north-1' }).getByRole('checkbox').uncheck()
    await button(page, 'Cancel 1 job:').waitFor()
    await button(page, 'Delete 2 jobs:').click()
    await button(page, 'Delete 2 jobs for good').click()
    await page.getByText('Deleted 2 jobs.').waitFor()
    const left = (await jobs.list()).map(({ idempotencyKey, id }) => idempotencyKey ?? id)
    assert.deepEqual(left, [waiting.id, 'north-1'])
  },
)
