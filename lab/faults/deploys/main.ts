// Runs examples/research-agent from the packed package on two machines, under load, through three rolling deploys with
// changed code and new keys, and a reboot. All settings are defaults, and each stop is a SIGTERM. From the second deploy
// on, it meets the worker during a charge.
// An approver has answered some orders and stays offline. Afterwards no customer
// is charged twice, no job is dead, every order has ended, and a real collector has one trace for each.
//
//   npm run lab -- deploys
//     --versions   deploy the renamed step with a new version; otherwise the jobs that it stops end after a rollback
//
// It needs Linux, with ip and unshare, and the tools from: npm run install:servers -- --build --collector
// The logs, the charges and the spans of a run that fails are kept.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Installation } from '@myelin/fixtures/samples/installation'
import { skipWithoutTool } from '@myelin/testkit'
import { chargeFaults, endFaults, missingSources, traceFaults } from './checks.ts'
import { libraries } from './libraries.ts'
import { readCharges, readSpans } from './records.ts'
import { releases } from './releases.ts'
import { type Outcome, Run } from './run.ts'
import { Site } from './site.ts'

const faultsShownMax = 20

const { values } = parseArgs({ options: { versions: { type: 'boolean', default: false } } })
const hasLibraries = [libraries.openTelemetry, libraries.instrument].every(existsSync)
if (skipWithoutTool('otelcol') || !hasLibraries) {
  console.error('tools are missing; run: npm run install:servers -- --build --collector')
  process.exit(2)
}

// The names of the machines are files below /run, which end with this mount namespace.
assert.deepEqual(networkInterfaces(), {}, 'start it with: npm run lab -- deploys')
execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', '/run'])

const logs = mkdtempSync(join(tmpdir(), 'myelin-deploys-'))
const faults = await tryDeploys().catch((error: Error) => [error.stack ?? String(error)])
for (const fault of faults.slice(0, faultsShownMax)) console.error(`fault: ${fault}`)
if (faults.length === 0) rmSync(logs, { recursive: true })
say(faults.length === 0 ? 'passed' : `failed, faults: ${faults.length}; the logs are in ${logs}`)
process.exit(faults.length === 0 ? 0 : 1)

async function tryDeploys(): Promise<string[]> {
  await using installation = await Installation.open({ hasOptional: false, beside: ['zod'] })
  await using site = new Site(installation, logs)
  const interrupted = new Promise<never>((_, reject) => {
    for (const signal of ['SIGINT', 'SIGTERM'])
      process.once(signal, () => reject(new Error(signal)))
    // The programs are killed after such an error too.
    process.on('uncaughtException', reject)
  })
  const outcome = await Promise.race([play(site), interrupted])
  return check(site, outcome)
}

async function play(site: Site): Promise<Outcome> {
  await Promise.all([site.collector.start().printed(/ready/), site.keeper.start().printed(/ready/)])
  const { attachAgent } = await site.library()
  await using front = await attachAgent({ home: JSON.parse(site.myelin('status', '--json')).home })
  const outcome = await new Run(site, front, say).play(releases(values.versions))
  // Programs export their last spans when they stop. They were created after their agents.
  for (const program of site.programs.toReversed()) if (program.isRunning) await program.stop()
  await site.collector.stop()
  return outcome
}

function check(site: Site, outcome: Outcome): string[] {
  const { orders, jobs, rebootMs, repeatedCalls, takenOver, stopped } = outcome
  const charges = readCharges(site.charges)
  const keys = new Set(charges.map(({ key }) => key))
  const spans = readSpans(site.spans)
  const traces = [...Map.groupBy(spans, ({ traceId }) => traceId).values()]
  const whole = traces.filter((trace) => missingSources(trace).length === 0)
  const unfinished = jobs.filter(({ state }) => state !== 'done')
  const submitted = jobs.filter(({ queue }) => queue === 'research').length
  console.log(`orders:   ${orders.length}, with ${repeatedCalls} repeated calls of the service`)
  console.log(`jobs:     ${jobs.length}, of which ${unfinished.length} are not done`)
  console.log(`approver: later releases have ended ${takenOver} of its orders`)
  console.log(`renamed:  ${stopped} jobs have waited for code that fits`)
  console.log(`charges:  ${keys.size}, and ${charges.length - keys.size} calls with a known key`)
  console.log(`traces:   ${traces.length}, of which ${whole.length} have spans of all programs`)
  console.log(`spans:    ${spans.length}`)
  return [
    ...chargeFaults(orders, charges, rebootMs),
    ...unfinished.map(({ id, state, error }) => `the job ${id} is ${state}: ${error}`),
    ...endFaults(orders),
    ...traceFaults(orders, spans, rebootMs),
    ...(submitted === orders.length ? [] : [`${orders.length} orders have ${submitted} jobs`]),
    ...(stopped > 0 === values.versions ? [`the renamed step has stopped ${stopped} jobs`] : []),
    ...(takenOver > 0 ? [] : ['no later release has met an answer of the approver']),
  ]
}

function say(text: string): void {
  console.log(`${(performance.now() / 1000).toFixed(0).padStart(4)} s  ${text}`)
}
