// How long a person waits for a search on the dashboard among many jobs in SQLite, from Enter to the rows, in Chromium:
// `npm run lab -- dashboard-search [JOBS]`. It fails if one takes a second or more.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@myelin/base'
import {
  openBrowser,
  openDashboard,
  openMachine,
} from '@myelin/fixtures/assistants/dashboard-scene'

const jobCount = Number(process.argv[2] ?? 100_000)
const batchLength = 500
const goalMs = 1000
const rounds = 3
/** What is typed, and a text that only its answer has. The oldest jobs and none at all cost the most. */
const searches = [
  ['a whole word', '4711', 'order-4711 '],
  ['a title', 'research order-17', 'order-17 '],
  ['a part of a key', 'rder-4711', 'order-47110 '],
  ['a part that all jobs have', 'ord', `order-${jobCount - 1} `],
  ['nothing', 'nowhere 99', 'No job fits'],
] as const

await using opened = new AsyncDisposableStack()
const scene = { after: (end: () => unknown) => opened.defer(async () => void (await end())) }
const home = mkdtempSync(join(tmpdir(), 'myelin-search-'))
opened.defer(() => rmSync(home, { recursive: true, force: true }))
const machine = await openMachine(scene, { home, logger: silentLogger })
const submit = (order: number): Promise<unknown> =>
  machine.agent.jobs.submit(order % 2 ? 'research' : 'shipping', order, {
    idempotencyKey: `order-${order}`,
    labels: { customer: `c${order % 977}`, shop: order % 2 ? 'north' : 'south' },
  })
for (let first = 0; first < jobCount; first += batchLength)
  await Promise.all(Array.from({ length: batchLength }, (_, index) => submit(first + index)))

const page = await openDashboard(await openBrowser(scene), machine, { view: '/jobs' })
for (const [name, text, answer] of searches) {
  const timesMs: number[] = []
  for (let round = 1; round <= rounds; round += 1) {
    // The agent keeps the result of a search for a while, and punctuation makes it another.
    await page.getByRole('searchbox').fill(text + '.'.repeat(round))
    const startMs = performance.now()
    const reading = page.waitForResponse(/\/page\/news/)
    await page.keyboard.press('Enter')
    await reading
    await page.evaluate('new Promise(requestAnimationFrame)')
    await page.locator('.blocks[aria-busy=false]', { hasText: answer }).waitFor()
    timesMs.push(performance.now() - startMs)
  }
  console.log(`${name} ("${text}"): ${timesMs.map(Math.round).join(', ')} ms`)
  if (Math.max(...timesMs) >= goalMs) process.exitCode = 1
}
