// Explores everything that small clusters of Raft and PBFT can do, with the code that runs in production:
//
//   npm run lab -- explore                          a hundred thousand states of each scope
//   npm run lab -- explore --states 20000           fewer
//   npm run lab -- explore --only pbft              one of the protocols
//   npm run lab -- explore --bug raft-voted-twice   its protocol with a bug of lab/planted-bugs/list.ts, which it should find

import { parseArgs } from 'node:util'
import { plantedBugs } from '../../planted-bugs/list.ts'
import { patchedSources } from '../../planted-bugs/patches.ts'
import { type Exploration, explore } from './explorer.ts'
import { plant } from './visible-fields.ts'

const { values } = parseArgs({
  options: {
    states: { type: 'string', default: '100000' },
    only: { type: 'string' },
    bug: { type: 'string' },
  },
})
const only = values.only ?? values.bug?.split('-')[0]
const statesMax = Number(values.states)
const bug = plantedBugs.find(({ name }) => name === values.bug)
if (!Number.isSafeInteger(statesMax) || statesMax < 1 || (values.bug !== undefined && !bug)) {
  console.error('explore: --states takes a whole number, and --bug the name of a planted bug')
  process.exit(2)
}
if (bug !== undefined) plant(patchedSources(bug.name))
// The bug has to be planted before this loads the code.
const { raftModel, raftScopes } = await import('./raft.ts')
const { pbftModel, pbftScopes } = await import('./pbft.ts')

let [passed, failed] = [0, 0]
if (only !== 'pbft')
  for (const [name, bounds] of Object.entries(raftScopes))
    report(`raft, ${name}`, () => explore(raftModel(bounds), statesMax))
if (only !== 'raft')
  for (const [name, bounds] of Object.entries(pbftScopes))
    report(`pbft, ${name}`, () => explore(pbftModel(bounds), statesMax))
console.log(`${passed} passed, ${failed} failed, 0 skipped`)
process.exit(failed > 0 ? 1 : 0)

function report(scope: string, run: () => Exploration): void {
  const startedMs = performance.now()
  const { states, depth, isComplete, violation } = run()
  const seconds = ((performance.now() - startedMs) / 1000).toFixed(1)
  const reach = isComplete ? 'all' : `up to ${depth} steps`
  console.log(`${scope}: ${states} states, ${reach}, ${seconds} s`)
  if (violation === undefined) passed += 1
  else {
    failed += 1
    console.error(`${violation.what}\n  ${violation.steps.join('\n  ')}`)
  }
}
