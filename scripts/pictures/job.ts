// Takes the picture of a job's timeline in the README, with Debian's Chromium:
//
//   node --conditions=@myelin/source scripts/pictures/job.ts [FILE]

import { setTimeout as sleep } from 'node:timers/promises'
import { silentLogger } from '@myelin/base'
import {
  openBrowser,
  openDashboard,
  openMachine,
} from '@myelin/fixtures/assistants/dashboard-scene'

const path = process.argv[2] ?? 'docs/dashboard-job.png'
await using opened = new AsyncDisposableStack()
const scene = { after: (end: () => unknown) => opened.defer(async () => void (await end())) }

const machine = await openMachine(scene, { logger: silentLogger })
const { jobs } = machine.agent
let calls = 0
jobs.work<number>('fraud-check', ({ input }) => sleep(input), { concurrency: 2 })
jobs.work<{ order: number; euros: number }>('refund', async (job) => {
  const { order, euros } = job.input
  await job.step('read the complaint', () => sleep(900))
  await job.step('ask the model', async () => {
    await sleep(800)
    if (++calls === 1) throw new Error('429 Too Many Requests')
    return 'The photo shows a cracked shade, so a refund is justified.'
  })
  await Promise.all([
    job.child('check the customer', 'fraud-check', 1500),
    job.child('check the payment', 'fraud-check', 2400),
  ])
  await job.receive('approval', {
    question: `Refund ${euros} euros for the order ${order}? The lamp arrived broken.`,
    choices: ['approve', 'decline'],
  })
})
const job = await jobs.submit(
  'refund',
  { order: 4711, euros: 240 },
  { idempotencyKey: 'order-4711' },
)
const page = await openDashboard(await openBrowser(scene), machine, { view: `/jobs/job/${job.id}` })
await page.setViewportSize({ width: 1280, height: 732 })
await page.getByRole('button', { name: 'approve' }).waitFor()
await sleep(2500)
await page.screenshot({ path })
console.log(`saved ${path}`)
