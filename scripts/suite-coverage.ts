// Measures what the full tier covers of all packages and of the command, and fails below the goals. A file that no test loads counts
// as not covered. A test that fails makes the measurement fail.

import { existsSync, globSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { faultsOf, tableOf } from './coverage/figures.ts'
import { measure } from './coverage/measure.ts'
import { Tally } from './coverage/tally.ts'
import { planTests } from './test/plan.ts'
import { isApart } from './test/tiers.ts'

const usage = `npm run lab -- suite-coverage [WORD|FILE …]    runs the full tier, or these tests of it
  --keep           adds the named tests to the last result; without any, prints that result
  --files N        lists the N files that miss most
  --missed TEXT    lists only files with TEXT in their path, with the lines that no test runs`
const resultFile = 'dist/coverage.json'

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
  const paths = globSync('{packages,features,integrations,runtime,apps}/*/src/**/*.ts').filter(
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
    if (memory !== undefined)
      passes.push(await measure(tally, memory, { tests: 'memory', resultFile }))
    if (all !== undefined) passes.push(await measure(tally, all, { tests: 'all', resultFile }))
  }
  const listing = { filesMax: Number(values.files), missedIn: values.missed }
  for (const row of tableOf(tally.sources, listing)) console.log(row)
  // The goals are those of the whole tier.
  const faults = values.keep || words.length === 0 ? [...faultsOf(tally.sources)] : []
  if (passes.includes(false)) faults.push('tests have failed')
  for (const fault of faults) console.error(`coverage: ${fault}`)
  process.exitCode = faults.length > 0 ? 1 : 0
}
