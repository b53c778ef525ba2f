// What an open dashboard costs the agent of a machine with 100 assistants. They go on writing letters and changing
// their tasks, with the page and without it in turns, and the difference is the cost of the page. The reader of the
// page is a process of its own.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Assistant } from '@myelin/assistants'
import { silentLogger } from '@myelin/base'
import { connectControl } from '@myelin/daemon/control'
import { loadConfiguration, startDaemon } from '@myelin/node'
import type { Contest } from './harness.ts'

export interface DashboardCost {
  /** The share of one core, in percent. */
  readonly processorPercent: number
  /** What the page received. */
  readonly bytesPerSecond: number
}

export interface DashboardLoad {
  readonly assistants: number
  /** Letters and changes of tasks, of all assistants together. */
  readonly changesPerSecond: number
  readonly turnMs: number
  readonly turns: number
}

const full: DashboardLoad = { assistants: 100, changesPerSecond: 5, turnMs: 10_000, turns: 2 }
const quick: DashboardLoad = { assistants: 5, changesPerSecond: 20, turnMs: 200, turns: 1 }

/** What the page asks for while it shows the coding agents. */
const shownParts =
  'self,machine,owner,hasAssistants,views,askers,troubleCount,viewNeedCount,needs,assistants,threads,leases,machines,contacts,refused,isApproving'

/** Enters with the code of the link, reads the news and prints how many bytes they have. */
const reader = `
  const { origin, hash } = new URL(process.argv[1])
  const body = JSON.stringify({ code: hash.slice(1) })
  const { key } = await (await fetch(origin + '/page/enter', { method: 'POST', body })).json()
  const headers = { authorization: 'Bearer ' + key }
  for await (const chunk of (await fetch(origin + '/page/news?parts=${shownParts}', { headers })).body)
    process.stdout.write(chunk.length + '\\n')
`

export function dashboardCost(isQuick: boolean): Contest[] {
  const load = isQuick ? quick : full
  return [
    {
      title: 'dashboard',
      metrics: [
        {
          metric: `processor for a dashboard with ${load.assistants} assistants`,
          unit: '%',
          goals: [{ atMost: 5 }],
        },
      ],
      contenders: [
        { name: 'myelin', sample: async () => [(await measureDashboard(load)).processorPercent] },
      ],
      roundsMax: 1,
    },
  ]
}

/** The medians of all turns. */
export async function measureDashboard(load: DashboardLoad = full): Promise<DashboardCost> {
  const home = mkdtempSync(join(tmpdir(), 'myelin-dashboard-'))
  try {
    const loaded = loadConfiguration({ code: { name: 'laptop' } })
    assert(loaded.ok)
    const configuration = loaded.value
    await using daemon = await startDaemon({ configuration, home, logger: silentLogger })
    const assistants: Assistant[] = []
    for (let i = 0; i < load.assistants; i += 1) {
      const newcomer = { name: `assistant-${i}`, client: 'bench', project: 'shop' }
      assistants.push(await daemon.agent.assistants.join(newcomer))
    }
    const costs: DashboardCost[] = []
    for (let turn = 0; turn < load.turns; turn += 1) {
      const without = await processorPercent(assistants, load)
      await using page = await openPage(home)
      const before = page.bytes()
      const processor = await processorPercent(assistants, load)
      const bytesPerSecond = ((page.bytes() - before) / load.turnMs) * 1000
      costs.push({ processorPercent: Math.max(0, processor - without), bytesPerSecond })
    }
    const median = (read: (cost: DashboardCost) => number) =>
      costs.map(read).sort((a, b) => a - b)[Math.floor(costs.length / 2)] ?? 0
    return {
      processorPercent: median((cost) => cost.processorPercent),
      bytesPerSecond: median((cost) => cost.bytesPerSecond),
    }
  } finally {
    rmSync(home, { recursive: true, force: true })
  }
}

/** Of this process, while the assistants work. */
async function processorPercent(
  assistants: readonly Assistant[],
  { changesPerSecond, turnMs }: DashboardLoad,
): Promise<number> {
  const startMs = performance.now()
  const before = process.cpuUsage()
  for (let i = 0; performance.now() - startMs < turnMs; i += 1) {
    const assistant = assistants[i % assistants.length] as Assistant
    const next = `assistant-${(i + 1) % assistants.length}`
    if (i % 2 === 0) await assistant.status({ task: `step ${i}` })
    else await assistant.send({ to: next, text: `This is step ${i}.` })
    await sleep(1000 / changesPerSecond)
  }
  const { user, system } = process.cpuUsage(before)
  return ((user + system) / 1000 / (performance.now() - startMs)) * 100
}

async function openPage(home: string): Promise<AsyncDisposable & { bytes(): number }> {
  await using control = await connectControl(home)
  const { url } = await control.call('dashboard', {})
  const words = ['--input-type=module', '--eval', reader, url]
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] })
  let count = 0
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    for (const line of text.trim().split('\n')) count += Number(line)
  })
  await once(child.stdout, 'data')
  return {
    bytes: () => count,
    [Symbol.asyncDispose]: async () => {
      child.kill()
      await once(child, 'exit')
    },
  }
}
