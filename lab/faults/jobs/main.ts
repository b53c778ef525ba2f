// Kills workers, submitters and the keeper or broker of a queue while jobs run, and freezes workers beyond their lease. Fails unless
// each confirmed job ends once, no stale attempt makes a result, and readers get each part once (design/evidence/resilience.md).
//
//   npm run lab -- jobs --store redis
//     --store NAME   sqlite: each submitter keeps its queue; sqlite-at: a third agent does; redis; nats. By default all, in turn
//     --jobs N       10,000 by default
//     --kills N      200 by default
//     --seed N       by default a fresh one, which is printed. It fixes the choices, but not how the processes interleave

import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { skipWithoutTool } from '@myelin/testkit'
import { stores } from './stage.ts'
import { trial } from './trial.ts'

/** The only setting that is not the default. With 30 s, the freezes would take most of the time. */
const leaseMs = 4000

const { values } = parseArgs({
  options: {
    store: { type: 'string' },
    jobs: { type: 'string', default: '10000' },
    kills: { type: 'string', default: '200' },
    seed: { type: 'string', default: `${randomInt(2 ** 32)}` },
  },
})
const { seed } = values
const [jobs, kills] = [Number(values.jobs), Number(values.kills)]
const chosen = stores.filter((store) => store === (values.store ?? store))
if (chosen.length === 0) refuse(`--store takes one of ${stores.join(', ')}`)
if (![jobs, kills].every((count) => Number.isSafeInteger(count) && count > 0))
  refuse('--jobs and --kills take whole numbers from 1')
for (const store of chosen)
  if ((store === 'redis' || store === 'nats') && skipWithoutTool(`${store}-server`))
    refuse(`there is no ${store}-server; run: npm run install:servers`)

for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130))
for (const store of chosen) {
  console.log(`${store}: ${jobs} jobs, ${kills} kills, seed ${seed}`)
  const beganMs = performance.now()
  const tell = (line: string) => console.log(`  ${line}`)
  const { faults, figures, folder } = await trial({ store, jobs, kills, seed, leaseMs, tell })
  for (const line of figures) tell(line)
  if (faults.length > 0) {
    for (const fault of faults.slice(0, 20)) console.error(`found: ${fault}`)
    console.error(`the homes and logs are in ${folder}`)
    process.exitCode = 1
  }
  const verdict = faults.length === 0 ? 'all holds' : `${faults.length} faults`
  console.log(`${store}: ${verdict}, after ${Math.round((performance.now() - beganMs) / 1000)} s`)
}

function refuse(reason: string): never {
  console.error(reason)
  process.exit(2)
}
