// Runs benches one after another, and keeps each result in lab/bench/results. `npm run lab -- bench-tables` then
// writes them into the docs.
//
//   npm run lab -- bench-keep NAME...
//     --rounds N      turns of each contender, 5 by default
//     --only TEXT     contests with this text in their title; the other rows stay, with their own commit
//     --size N        keys in the store, for benches of large ones
//   npm run lab -- bench-keep --performance     all that design/evidence/performance.md and the README show

import { execFileSync, spawnSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { linesOf } from '../../../apps/cli/src/commands/bench.ts'
import type { BenchDocument } from '../harness.ts'
import { keepRuns, keptRuns, notRenewed, pathOf } from '../kept.ts'

interface Selection {
  readonly name: string
  readonly only?: string | undefined
}

/** A table shows the newest rows first, so these are in reverse order. Large queues have another page. */
const jobRows = ['stored steps', 'worker killed', 'cancel until', 'parts of one job', 'in flight']
const performancePage: readonly Selection[] = [
  ...['two-hosts', 'links', 'agents', 'local', 'reach'].map((name) => ({ name })),
  ...jobRows.map((only) => ({ name: 'jobs', only })),
  ...['consensus', 'vault', 'overhead', 'doors', 'start'].map((name) => ({ name })),
]
const usage = `usage: npm run lab -- bench-keep NAME... [--rounds N] [--only TEXT] [--size N]
       npm run lab -- bench-keep --performance [--rounds N]`

const root = resolve(import.meta.dirname, '../../..')
const { values, positionals: names } = parseArgs({
  options: {
    rounds: { type: 'string' },
    only: { type: 'string' },
    size: { type: 'string' },
    performance: { type: 'boolean', default: false },
  },
  allowPositionals: true,
})
if (values.performance ? names.length > 0 || values.only !== undefined : names.length === 0) {
  console.error(usage)
  process.exit(2)
}

const named = names.map((name) => ({ name, only: values.only }))
for (const { name, only } of values.performance ? performancePage : named) {
  const startMs = performance.now()
  const run = measure({ name, only })
  if (run === undefined || run.rows.length === 0) {
    console.error(`bench: ${name} has given no rows, so its kept result stays as it was`)
    process.exitCode = 1
    continue
  }
  if (run.commit === undefined || run.commit.endsWith('-dirty')) {
    console.error('bench: a kept result has to name its code, so commit your changes first')
    process.exit(1)
  }
  keepRuns(run, only === undefined ? [] : notRenewed(keptRuns(name), run))
  execFileSync(join(root, 'node_modules/.bin/biome'), ['format', '--write', pathOf(name)], {
    cwd: root,
  })
  const seconds = Math.round((performance.now() - startMs) / 1000)
  console.log([...linesOf(run), '', `kept ${name} after ${seconds} s`, ''].join('\n'))
}

/** In a process of its own, so that one bench leaves nothing to the next. */
function measure({ name, only }: Selection): BenchDocument | undefined {
  const options = Object.entries({ rounds: values.rounds, size: values.size, only })
    .filter(([, value]) => value !== undefined)
    .map(([option, value]) => `--${option}=${value}`)
  const command = [join(root, 'apps/cli/src/main.ts'), 'bench', name, '--json', ...options]
  const words = ['--conditions=@myelin/source', ...command]
  const { status, stdout } = spawnSync(process.execPath, words, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  if (status === 0) return JSON.parse(stdout) as BenchDocument
  process.stderr.write(stdout)
  return undefined
}
