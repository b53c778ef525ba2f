// What a coding agent pays to take part: the time of a call, the memory of its program, and the room that the tools
// take in the context of its model. The code is that of the package.

import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { McpProgram } from '@myelin/fixtures/assistants/mcp-program'
import { countTokens } from 'gpt-tokenizer'
import { silentLogger } from '../../packages/base/src/index.ts'
import { loadConfiguration, startDaemon } from '../../runtime/node/src/index.ts'
import { bundlePackage } from '../../scripts/bundle.ts'
import { dashboardCost } from './dashboard-cost.ts'
import { type Bench, defineBench } from './harness.ts'

const folder = resolve(import.meta.dirname, '../../dist/bench')
const idleMs = 3_000

export const bench: Bench = defineBench({
  name: 'doors',
  summary: 'What a coding agent pays to take part: time, memory and room in its context.',
  open: async ({ isQuick = false }) => {
    await bundlePackage(folder)
    const open = new AsyncDisposableStack()
    const home = await mkdtemp(join(tmpdir(), 'myelin-doors-'))
    open.defer(() => rm(home, { recursive: true, force: true }))
    const loaded = loadConfiguration({ code: { name: 'laptop' } })
    if (!loaded.ok) throw new Error('the configuration is wrong')
    const parts = { configuration: loaded.value, home, logger: silentLogger }
    open.use(await startDaemon(parts))
    const start = (client: string) => {
      const command = [process.execPath, join(folder, 'main.mjs'), 'mcp']
      const words = ['--home', home, '--client', client]
      return McpProgram.start({ command, words, cwd: home })
    }
    const program = open.use(await start('reader'))
    const writer = open.use(await start('writer'))
    for (let i = 0; i < 5; i += 1)
      await writer.call('send', { to: 'reader-myelin', text: `Letter ${i}` }).catch(() => undefined)
    const calls = isQuick ? 20 : 500
    const inbox = async () => {
      const times: number[] = []
      for (let i = 0; i < calls; i += 1) {
        const startMs = performance.now()
        await program.call('inbox')
        times.push(performance.now() - startMs)
      }
      times.sort((a, b) => a - b)
      return [times[Math.floor(calls / 2)] ?? 0, times[Math.floor(calls * 0.99)] ?? 0]
    }
    const tools = (await program.ask('tools/list')).result?.tools
    return {
      contests: [
        {
          title: 'inbox',
          metrics: [
            { metric: 'MCP call inbox, p50', unit: 'ms', goals: [{ atMost: 5 }] },
            { metric: 'MCP call inbox, p99', unit: 'ms' },
          ],
          contenders: [{ name: 'myelin', sample: inbox }],
        },
        {
          title: 'memory',
          metrics: [
            { metric: 'memory of an idle MCP server', unit: 'MB', goals: [{ atMost: 60 }] },
            { metric: 'memory after thousands of calls', unit: 'MB' },
          ],
          contenders: [
            {
              name: 'myelin',
              sample: async () => {
                await sleep(isQuick ? 10 : idleMs)
                return [memoryOf(writer.pid), memoryOf(program.pid)]
              },
            },
          ],
        },
        {
          title: 'tokens',
          roundsMax: 1,
          metrics: [{ metric: 'list of the tools', unit: 'tokens', goals: [{ atMost: 1500 }] }],
          contenders: [
            { name: 'myelin', sample: async () => [countTokens(JSON.stringify(tools))] },
          ],
        },
        ...dashboardCost(isQuick),
      ],
      [Symbol.asyncDispose]: () => open.disposeAsync(),
    }
  },
})

/** What the process holds in memory, in MB. */
function memoryOf(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) / 1000
}
