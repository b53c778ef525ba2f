// Every view of the dashboard, empty and full: what it transfers, whether it fits the screen, and what axe-core finds.
// With SCREENSHOTS set to a folder, it saves a picture of each.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { silentLogger } from '@myelin/base'
import { machinesScene } from '@myelin/fixtures/agents/machines-scene'
import { type AxeResults, axe, withoutAxe } from '@myelin/fixtures/assistants/axe'
import {
  type Machine,
  openBrowser,
  openDashboard,
  openMachine,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { brokerScene, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { openShop } from '@myelin/fixtures/jobs/shop-scene'
import { startTraining, trainingLink } from '@myelin/fixtures/learning/training-scene'
import { training } from '@myelin/learning/feature'
import type { NodeAgent } from '@myelin/node'
import { shares } from '@myelin/shares/feature'
import type { Page } from 'playwright-core'

const bytesMax = 100_000
/** A view is measured for so long after it has appeared, with its updates. */
const watchMs = 5000
const server = await sharedServer(redis)
const terms = { skip: withoutChromium || withoutAxe, timeout: 900_000 }

type Views = Readonly<Record<string, readonly [address: string, shows: string | RegExp]>>

async function visit(t: TestContext, machine: Machine, views: Views, { isJudged = true } = {}) {
  const page = await openDashboard(await openBrowser(t), machine, {
    script: readFileSync(axe.script, 'utf8'),
    view: '/health?first',
  })
  const faults: string[] = []
  page.on('pageerror', ({ message }) => faults.push(message))
  page.on('console', (line) => line.type() === 'error' && faults.push(line.text()))
  page.on(
    'request',
    (one) => one.url().startsWith(new URL(page.url()).origin) || faults.push(one.url()),
  )
  const network = await page.context().newCDPSession(page)
  let bytes = 0
  network.on('Network.dataReceived', ({ dataLength }) => {
    bytes += dataLength
  })
  await network.send('Network.enable')
  for (const [name, [address, shows]] of Object.entries(views)) {
    bytes = 0
    await page.evaluate(`location.hash = ${JSON.stringify(address)}`)
    await page
      .getByRole('main')
      .getByText(shows)
      .filter({ visible: true })
      .first()
      .waitFor({ timeout: 60_000 })
    await sleep(watchMs)
    t.diagnostic(`${name}: ${Math.ceil(bytes / 1000)} kB`)
    if (bytes === 0 || bytes > bytesMax) faults.push(`${name} has transferred ${bytes} bytes`)
    if (isJudged) faults.push(...(await judge(page, name)))
  }
  assert.deepEqual(faults, [])
}

async function judge(page: Page, name: string): Promise<string[]> {
  const faults: string[] = []
  for (const width of [1280, 390])
    for (const colorScheme of ['light', 'dark'] as const) {
      const title = `${name}-${width}-${colorScheme}`
      await page.setViewportSize({ width, height: 800 })
      await page.emulateMedia({ colorScheme })
      const { violations } = await page.evaluate<AxeResults>(
        "axe.run({ resultTypes: ['violations'] })",
      )
      for (const { id, impact, nodes } of violations)
        if (impact === 'serious' || impact === 'critical')
          faults.push(`${title}: ${id} at ${nodes[0]?.html}`)
      const used = await page.evaluate<number>('document.documentElement.scrollWidth')
      if (used > width) faults.push(`${title} is ${used} pixels wide`)
      const folder = process.env.SCREENSHOTS
      if (folder) await page.screenshot({ path: join(folder, `${title}.png`), fullPage: true })
    }
  return faults
}

/** 100,000 jobs of which some end all the time, and one of 3,000 steps. */
async function fillQueues(agent: NodeAgent): Promise<Views> {
  const { jobs } = agent
  const { order, report, largeRefund } = await openShop(agent)
  jobs.work('agent-loop', async (job) => {
    for (let turn = 0; turn < 3000; turn += 1) await job.step(`turn ${turn}`, () => 'x'.repeat(200))
    return 'The answer is 42.'
  })
  const long = await jobs.submit('agent-loop', 'What is the answer? '.repeat(5000))
  await long.result()
  const kinds = [
    ['thumbnails', {}],
    ['reminders', { delayMs: 86_400_000 }],
  ] as const
  for (let batch = 0; batch < 100; batch += 1) {
    const [queue, options] = kinds[Number(batch % 5 === 0)] ?? kinds[0]
    await Promise.all(Array.from({ length: 1000 }, (_, n) => jobs.submit(queue, n, options)))
  }
  jobs.work('thumbnails', () => sleep(50))
  return {
    needs: ['/', 'Refund 50000 euros'],
    jobs: ['/jobs', 'reminders'],
    'jobs-done': ['/jobs?queue=thumbnails&state=done', 'Older'],
    'job-long': [`/jobs/job/${long.id}`, 'turn 2999'],
    'job-dead': [`/jobs/job/${order.id}`, 'Retry from here'],
    'job-parent': [`/jobs/job/${report.id}`, 'no worker serves'],
    'job-asking': [`/jobs/job/${largeRefund.id}`, 'It waits for an answer'],
  }
}

test('the views of an agent that has nothing', terms, async (t) => {
  const machine = await openMachine(t)
  const { agent } = machine
  agent.jobs.work('idle', () => {})
  await agent.assistants.human()
  await agent.vault.open('board')
  await agent.features.open(training)
  await agent.features.open(shares)
  await visit(t, machine, {
    'empty-needs': ['/', 'Nothing needs you'],
    'empty-jobs': ['/jobs', 'No job fits'],
    'empty-trainings': ['/training', /training/],
    'empty-machines': ['/machines', /machine/],
    'empty-shares': ['/shares', /share/],
    'empty-assistants': ['/assistants', 'None has joined'],
    'empty-vaults': ['/vault.tables', 'It is empty'],
    'empty-health': ['/health', 'Checks that pass'],
    'empty-unknown': ['/jobs/job/none', 'no such page'],
  })
})

test(
  'the views with 100,000 jobs in SQLite, a job of 3,000 steps and 200 peers',
  terms,
  async (t) => {
    const { machine, peers } = await machinesScene(t, {
      peers: 200,
      away: 2,
      options: { logger: silentLogger },
    })
    const { agent } = machine
    const jobs = await fillQueues(agent)
    const author = await agent.assistants.join({
      name: 'author',
      client: 'claude',
      project: 'shop',
    })
    await author.status({ task: 'Move prices to the new table' })
    await author.lease({ pattern: 'src/prices/**', forMs: 3_600_000 })
    await author.ask({
      text: 'The migration drops `legacy_id`. Shall I run it?',
      choices: ['Run it', 'Wait'],
    })
    await (await agent.vault.open('board')).set('task/1', {
      title: 'Write the summary',
      state: 'open',
    })
    const link = await trainingLink(machine, await startTraining(t, { rounds: 12, heldRound: 8 }))
    await visit(t, machine, {
      ...jobs,
      training: [link.slice(link.indexOf('/training/')), 'slow site'],
      machines: ['/machines', '198 sessions'],
      machine: [`/machines/${peers.at(-1)?.id}`, 'Connect now'],
      shares: ['/shares', 'ollama'],
      share: ['/shares/stored/mcp/notes', 'machine-3'],
      assistants: ['/assistants', 'Move prices'],
      vaults: ['/vault.tables', 'Write the summary'],
      health: ['/health', 'Checks that pass'],
    })
  },
)

test('the views of 100,000 jobs in Redis', {
  ...terms,
  skip: terms.skip || redis.skip,
}, async (t) => {
  const { settings } = await brokerScene(t, server.url)
  const machine = await openMachine(t, { jobs: settings, logger: silentLogger })
  await visit(t, machine, await fillQueues(machine.agent), { isJudged: false })
})
