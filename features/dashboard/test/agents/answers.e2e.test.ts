import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  openBrowser,
  openDashboard,
  openMachine,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'

test('the owner answers a job that waits for a message', { skip: withoutChromium }, async (t) => {
  const machine = await openMachine(t)
  const { jobs, id } = machine.agent
  jobs.work('deploy', ({ receive }) => receive('final approval'))
  const job = await jobs.submit('deploy')
  const page = await openDashboard(await openBrowser(t), machine)
  await page.setViewportSize({ width: 360, height: 740 })
  const row = page.getByRole('article').filter({ hasText: 'deploy: final approval' })
  await row.getByLabel(`Answer to ${job.id}`).fill('yes')
  assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 360)
  await row.getByRole('button', { name: 'Send' }).click()
  assert.deepEqual(await job.result(), { value: 'yes', from: id })
  await row.waitFor({ state: 'detached' })
})
