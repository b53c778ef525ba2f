// Runs many workers and submitters at one broker with its default limits, and counts what they ask of it. Fails unless every job
// gives its result, a job costs at most 1.3 times as much at 40 workers as at one, and an idle worker sends at most 2 commands a second.
//
//   npm run lab -- fleet --broker nats --only size
//     --broker NAME   redis or nats; both by default
//     --only PART     cost or size
//     --jobs N        the jobs of 20 submitters for 50 workers, with a key for every ten; 100,000 by default

import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Child } from '../../child.ts'
import { brokers, type CountingBroker } from './brokers.ts'
import type { Load, Start } from './host.ts'

interface Fleet extends AsyncDisposable {
  readonly broker: CountingBroker
  readonly submitters: Child
  readonly workers: readonly Child[]
}

const workersPerProcess = 10
const growthMax = 1.3
const idleCommandsMax = 2
const consumersMax = 10
const idleMs = 30_000
const loads: Readonly<Record<string, Load>> = {
  '100 under way': { count: 2000, underWay: 100 },
  '1 under way': { count: 1000, underWay: 1 },
  'with keys': { count: 1000, underWay: 10, keys: 1000 },
}

const { values } = parseArgs({
  options: {
    broker: { type: 'string' },
    only: { type: 'string' },
    jobs: { type: 'string', default: '100000' },
  },
})
const chosen = Object.entries(brokers).filter(([name]) => name === (values.broker ?? name))
const parts = Object.entries({ cost, size }).filter(([name]) => name === (values.only ?? name))
if (chosen.length === 0 || parts.length === 0 || !(Number(values.jobs) >= 20)) {
  console.error('--broker takes redis or nats, --only takes cost or size, and --jobs at least 20')
  process.exit(2)
}
for (const [name, start] of chosen) {
  console.log(name)
  for (const [, part] of parts) await part(start)
}

async function cost(start: () => Promise<CountingBroker>): Promise<void> {
  const alone = new Map<string, number>()
  for (const count of [1, 40]) {
    await using fleet = await open(await start(), count, 1)
    const counted = async (work: () => Promise<unknown>) => {
      const before = await fleet.broker.commands()
      await work()
      return (await fleet.broker.commands()) - before
    }
    for (const [title, load] of Object.entries(loads)) {
      const each = (await counted(() => fleet.submitters.ask('submit', load))) / load.count
      if (count === 1) alone.set(title, each)
      const growth = each / (alone.get(title) as number)
      const says = `${each.toFixed(1)} commands for a job (${growth.toFixed(2)} ×)`
      report(growth <= growthMax, `workers: ${count}, ${title}: ${says}`)
    }
    await fleet.submitters[Symbol.asyncDispose]()
    const idle = (await counted(() => sleep(idleMs))) / count / (idleMs / 1000)
    report(
      idle > 0 && idle <= idleCommandsMax,
      `workers: ${count}, idle: ${idle.toFixed(2)} commands a second from each`,
    )
  }
}

async function size(start: () => Promise<CountingBroker>): Promise<void> {
  await using fleet = await open(await start(), 50, 20)
  const count = Math.floor(Number(values.jobs) / 20)
  const startMs = performance.now()
  await fleet.submitters.ask('submit', { count, underWay: 250, keys: 2 * count } satisfies Load)
  const seconds = Math.round((performance.now() - startMs) / 1000)
  const each = await Promise.all(fleet.workers.map((host) => host.ask<number>('runs')))
  const runs = each.reduce((sum, one) => sum + one)
  report(
    runs === 20 * count,
    `${20 * count} jobs with ${2 * count} keys: ${runs} runs in ${seconds} s`,
  )
  console.log(
    `        ${Math.round((await fleet.broker.bytes()) / runs)} bytes for each finished job`,
  )
  const consumers = await fleet.broker.consumers?.()
  if (consumers !== undefined) report(consumers <= consumersMax, `consumers: ${consumers}`)
}

async function open(
  broker: CountingBroker,
  workersCount: number,
  submittersCount: number,
): Promise<Fleet> {
  await using undo = new AsyncDisposableStack()
  undo.use(broker)
  const jobs = { at: broker.url, keyFile: join(broker.folder, 'jobs.key') }
  writeFileSync(jobs.keyFile, randomBytes(32).toString('hex'), { mode: 0o600 })
  const host = async (count: number) => {
    const child = undo.use(await Child.start(join(import.meta.dirname, 'host.ts')))
    return { child, ids: await child.ask('start', { count, jobs } satisfies Start) }
  }
  const submitters = await host(submittersCount)
  const workers: Child[] = []
  for (let left = workersCount; left > 0; left -= workersPerProcess) {
    const { child, ids } = await host(Math.min(left, workersPerProcess))
    await Promise.all([child.ask('trust', submitters.ids), submitters.child.ask('trust', ids)])
    await child.ask('work')
    workers.push(child)
  }
  await submitters.child.ask('awaitWorkers', workersCount)
  const owned = undo.move()
  return {
    broker,
    submitters: submitters.child,
    workers,
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  }
}

function report(holds: boolean, text: string): void {
  console.log(`  ${holds ? 'ok   ' : 'FAILS'} ${text}`)
  if (!holds) process.exitCode = 1
}
