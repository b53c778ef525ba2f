// Measures what its own tests in memory cover of each module of the peer-to-peer network:
// `npm run lab -- network-coverage [MODULE …]`. Fails below the goal and when a test fails. A file that no test loads counts as
// not covered.

import { globSync } from 'node:fs'
import { resolve } from 'node:path'
import { missedRanges } from './coverage/covered-lines.ts'
import { linesIn, percentOf } from './coverage/figures.ts'
import { measure } from './coverage/measure.ts'
import { Tally } from './coverage/tally.ts'
import { type NetworkModule, networkModules, unitGoal } from './coverage-goals.ts'
import { isApart } from './test/tiers.ts'

process.chdir(resolve(import.meta.dirname, '..'))
const names = process.argv.slice(2)
if (names.every((name) => Object.hasOwn(networkModules, name))) {
  for (const [name, module] of Object.entries(networkModules))
    if (names.length === 0 || names.includes(name)) await check(name, module)
} else {
  console.error(`npm run lab -- network-coverage [${Object.keys(networkModules).join('|')} …]`)
  process.exitCode = 2
}

async function check(name: string, { sources, tests }: NetworkModule): Promise<void> {
  const tally = new Tally(pathsOf([`${sources}/**/*.ts`]))
  const files = pathsOf(tests).filter((path) => !isApart(path))
  // Without files, the runner would run the whole suite.
  const hasPassed = files.length > 0 && (await measure(tally, files, { tests: 'memory' }))
  const percent = percentOf(tally.sources, 'memory')
  console.log(`${name}: ${percent.toFixed(1)} % of ${linesIn(tally.sources)} lines in ${sources}`)
  // The missed lines are listed for a module that is named or misses the goal.
  if (names.length > 0 || percent < unitGoal)
    for (const { path, starts, memory } of tally.sources) {
      const missed = missedRanges(starts, memory)
      if (missed !== '') console.log(`  ${path}: ${missed}`)
    }
  if (hasPassed && percent >= unitGoal) return
  console.error(
    `coverage: ${hasPassed ? `${name} is below ${unitGoal} %` : `tests of ${name} have failed`}`,
  )
  process.exitCode = 1
}

function pathsOf(patterns: readonly string[]): readonly string[] {
  return globSync([...patterns])
    .map((path) => path.replaceAll('\\', '/'))
    .sort()
}
