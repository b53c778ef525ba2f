// The program behind .ci/long: runs all stages, or those that are named.

import { runStages, tableOf } from './long/run-stages.ts'
import { stages } from './long/stages.ts'

const names = process.argv.slice(2)
const all = Object.entries(stages)
const unknown = names.find((name) => !Object.hasOwn(stages, name))
if (unknown === undefined) {
  const chosen = all.filter(([name]) => names.length === 0 || names.includes(name))
  const outcomes = await runStages(chosen, console.log)
  console.log(`\n${tableOf(outcomes)}`)
  process.exitCode = outcomes.some(({ verdict }) => verdict === 'failed') ? 1 : 0
} else if (unknown === '--help' || unknown === '-h') console.log(usage())
else {
  console.error(`there is no stage "${unknown}"\n${usage()}`)
  process.exitCode = 2
}

function usage(): string {
  const width = Math.max(...all.map(([name]) => name.length))
  const lines = all.map(([name, { summary }]) => `  ${name.padEnd(width)}  ${summary}`)
  return ['.ci/long [STAGE …]    runs all stages, or those that you name', ...lines].join('\n')
}
