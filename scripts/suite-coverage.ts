// Measures what the full tier covers of all packages and of the command, and fails below the goals. A file that no test loads counts
// as not covered. A test that fails makes the measurement fail.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, globSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { BundleMaps } from './coverage/bundle-maps.ts'
import { Counts } from './coverage/counts.ts'
import { faultsOf, tableOf } from './coverage/figures.ts'
import { Tally, type Tests } from './coverage/tally.ts'
import { planTests } from './test/plan.ts'
import { isApart } from './test/tiers.ts'

const usage = `npm run lab -- suite-coverage [WORD|FILE …]    runs the full tier, or these tests of it
  --keep           adds the named tests to the last result; without any, prints that result
  --files N        lists the N files that miss most
  --missed TEXT    lists only files with TEXT in their path, with the lines that no test runs`
const resultFile = 'dist/coverage.json'
const collectEveryMs = 10_000
/** After this time, a process has written its counts. */
const writingMs = 3_000

const { values, positionals: words } = parseArgs({
  allowPositionals: true,
  options: {
    keep: { type: 'boolean' },
    files: { type: 'string', default: '10' },
    missed: { type: 'string' },
    help: { type: 'boolean' },
  },
})
process.chdir(resolve(import.meta.dirname, '..'))
if (values.help) console.log(usage)
else if (values.keep && !existsSync(resultFile)) {
  console.error(`coverage: there is no result in ${resultFile}: run without --keep first`)
  process.exitCode = 2
} else await main()

async function main(): Promise<void> {
  const paths = globSync('{packages,features,integrations,apps}/*/src/**/*.ts').filter(
    // Neither holds code, which check-exports.ts ensures for the lists of published names.
    (path) => !path.endsWith('.d.ts') && !/^packages.api.src/.test(path),
  )
  const tally = new Tally(paths.map((path) => path.replaceAll('\\', '/')).sort())
  for (const path of values.keep ? tally.load(resultFile) : [])
    console.error(
      `coverage: ${path} has changed, so its lines count as missed until they run again`,
    )
  const passes: boolean[] = []
  if (!values.keep || words.length > 0) {
    const files = planTests('full', { words, workers: 1 }).batches.flatMap((one) => one.files)
    const { memory, all } = Object.groupBy(files, (path) => (isApart(path) ? 'all' : 'memory'))
    if (memory !== undefined) passes.push(await measure(tally, 'memory', memory))
    if (all !== undefined) passes.push(await measure(tally, 'all', all))
  }
  const listing = { filesMax: Number(values.files), missedIn: values.missed }
  for (const row of tableOf(tally.sources, listing)) console.log(row)
  // The goals are those of the whole tier.
  const faults = values.keep || words.length === 0 ? [...faultsOf(tally.sources)] : []
  if (passes.includes(false)) faults.push('tests have failed')
  for (const fault of faults) console.error(`coverage: ${fault}`)
  process.exitCode = faults.length > 0 ? 1 : 0
}

/** Resolves to whether the tests have passed. */
async function measure(tally: Tally, tests: Tests, files: readonly string[]): Promise<boolean> {
  const env = {
    ...process.env,
    // Node hands this on to every child, even to one that gets an environment of its own, and turns the compile cache off.
    NODE_V8_COVERAGE: temporaryFolder(),
    COVERAGE_MAPS: temporaryFolder(),
    COVERAGE_STRIPPED: temporaryFolder(),
  }
  // Some tests run programs as other users.
  chmodSync(env.NODE_V8_COVERAGE, 0o1777)
  const [counts, maps] = [new Counts(env.NODE_V8_COVERAGE), new BundleMaps(env.COVERAGE_MAPS)]
  const collect = (beforeMs?: number): void => {
    for (const script of counts.take(beforeMs)) tally.add(script, tests, maps)
    tally.save(resultFile)
  }
  const command = ['scripts/test.ts', '--full', ...files]
  const runner = spawn(process.execPath, command, { env, stdio: ['ignore', 2, 2] })
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => runner.kill())
  using _ = setInterval(() => collect(Date.now() - writingMs), collectEveryMs)
  const [code] = await once(runner, 'close')
  collect()
  if (runner.killed) process.exit(130)
  return code === 0
}

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-coverage-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  return folder
}
