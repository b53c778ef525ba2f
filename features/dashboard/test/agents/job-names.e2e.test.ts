// Keys, labels, long results and changed code on the page. With SCREENSHOTS set to a folder, it saves a picture of each.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import {
  goTo,
  openBrowser,
  openDashboard,
  openMachine,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { reaches } from '@myelin/fixtures/jobs/job-scene'
import type { RunningJob } from '@myelin/node'
import type { Page } from 'playwright-core'

const inChromium = { skip: withoutChromium }

async function fits(page: Page, name: string): Promise<void> {
  const folder = process.env.SCREENSHOTS
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 800 })
    const used = await page.evaluate<number>('document.documentElement.scrollWidth')
    assert.ok(used <= width, `"${name}" is ${used} pixels wide`)
    if (folder)
      await page.screenshot({ path: join(folder, `${name}-${width}.png`), fullPage: true })
  }
}

test('hostile names are plain text, and a long result opens in place', inChromium, async (t) => {
  const machine = await openMachine(t, { logger: silentLogger })
  const { jobs } = machine.agent
  const choices = ['Refund in full', 'Refund half, and send a voucher for the rest', 'Decline']
  const refund = async ({ step, receive }: RunningJob) => {
    await step('ask the model', () => `${'The lamp on the photo is broken. '.repeat(40)}The end.`)
    await receive('approval', { question: 'Refund 240 euros?', choices })
  }
  jobs.work('refund', refund, { version: 2 })
  jobs.work('refund', refund, { version: 3 })
  const job = await jobs.submit('refund', 0, {
    idempotencyKey: 'order-4711',
    labels: { customer: 'c803', shop: 'north' },
  })
  await jobs.submit('mail', 0, { idempotencyKey: 'f'.repeat(100) })
  await jobs.submit('mail', 0, {
    idempotencyKey: '<img src=x> \u202e1174-redro',
    labels: { note: '<b>bold</b>', name: 'שלום' },
  })
  await reaches(job, 'delayed')
  const page = await openDashboard(await openBrowser(t), machine)
  await page.getByRole('button', { name: /^Decline/ }).waitFor()
  await fits(page, 'choices')
  await goTo(page, 'Jobs')
  await page.getByRole('link', { name: '<img src=x> [U+202E]1174-redro' }).waitFor()
  await page.getByText(/\(version 2\).*\(version 3\)/).waitFor()
  assert.equal(await page.locator('main img, main b').count(), 0)
  await fits(page, 'names')
  await page.getByRole('link', { name: 'order-4711' }).click()
  await page.getByRole('link', { name: 'ask the model' }).click()
  await page.getByRole('figure', { name: 'Result' }).getByText('The end.').waitFor()
  await fits(page, 'long-result')
})

test('a person lets a job go on whose code has changed', inChromium, async (t) => {
  const machine = await openMachine(t, { logger: silentLogger })
  const { jobs } = machine.agent
  const paying = (name: string) => async (job: RunningJob) => {
    await job.step(name, () => 'paid 240 euros')
    await job.receive('delivered')
    return name
  }
  const old = jobs.work('order', paying('pay'))
  const job = await jobs.submit('order', 0, { idempotencyKey: 'order-4711' })
  await reaches(job, 'delayed')
  await old.close()
  jobs.work('order', paying('charge'))
  await job.send('delivered')
  const page = await openDashboard(await openBrowser(t), machine)
  const button = page.getByRole('button', { name: /^continue/ })
  await button.waitFor()
  await fits(page, 'changed-needs')
  await page.getByRole('link', { name: 'order order-4711' }).first().click()
  await page.getByRole('region', { name: 'Timeline' }).waitFor()
  await page.getByText('so it waits for a worker that fits').waitFor()
  await fits(page, 'changed-job')
  await button.click()
  assert.equal(await job.result(), 'charge')
})
