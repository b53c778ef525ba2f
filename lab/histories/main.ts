// Plays random histories of the public calls of `agent.vault`, `agent.claims` and `agent.cluster` on whole agents, with
// restarts, partitions and snapshots, and compares every answer with a small model. A history that fails is shortened,
// and printed with the command that repeats it.
//
//   npm run lab -- histories --count 10000      shared among the six stores; etcd and nats-server have to be installed
//   npm run lab -- histories --of raft --seed 7 vault, claims, raft, pbft, etcd or nats; can be repeated
//
//   --from N      begins with the history of this number
//   --steps=1,4   plays only these steps
//   --keep-going  goes on after a failure, and shows the first history that breaks each rule

import { existsSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { etcdServer, natsServer } from '@myelin/fixtures/servers/servers'
import { countNames, noCounts } from './play.ts'
import {
  describeFailure,
  runSeries,
  type StoreName,
  seriesLength,
  shrink,
  storeNames,
} from './series.ts'

/** Series on a server mostly wait, so several run at once. */
const serverSeriesMax = 4

const { values } = parseArgs({
  options: {
    count: { type: 'string', default: '600' },
    seed: { type: 'string', default: '1' },
    from: { type: 'string', default: '0' },
    of: { type: 'string', multiple: true, default: [...storeNames] },
    steps: { type: 'string' },
    'keep-going': { type: 'boolean', default: false },
  },
})
const [count, seed, first] = [Number(values.count), Number(values.seed), Number(values.from)]
const steps = values.steps?.split(',').filter(Boolean).map(Number)
const stores = values.of as StoreName[]
if (
  ![count - 1, seed, first, ...(steps ?? [])].every((one) => Number.isSafeInteger(one) && one >= 0)
)
  refuse('--count, --seed, --from and --steps take whole numbers')
if (!stores.every((one) => storeNames.includes(one))) refuse(`--of takes ${storeNames.join(', ')}`)
// Most of the time would go into waiting for a disk.
if (process.env.TMPDIR === undefined && existsSync('/dev/shm')) process.env.TMPDIR = '/dev/shm'

const rows: Record<string, Record<string, number>> = {}
let [left, weightLeft] = [count, stores.reduce((sum, of) => sum + weightOf(of), 0)]
for (const of of stores) {
  const share = Math.round((left * weightOf(of)) / weightLeft)
  left -= share
  weightLeft -= weightOf(of)
  if (share === 0) continue
  rows[of] = await runStore(of, share)
  console.error(`${of}: ${rows[of].agreed} of ${share} histories agree`)
}
console.table(rows)
process.exit(Object.values(rows).some(({ failed }) => failed !== 0) ? 1 : 0)

async function runStore(of: StoreName, share: number): Promise<Record<string, number>> {
  await using server =
    of === 'etcd' ? await etcdServer() : of === 'nats' ? await natsServer() : undefined
  const [startedMs, before] = [performance.now(), process.cpuUsage()]
  const counts = noCounts()
  const broken = new Set<string>()
  let [next, agreed, failed] = [first, 0, 0]
  const work = async () => {
    while (next < first + share && (failed === 0 || values['keep-going'])) {
      let from = next
      const end = Math.min(from + seriesLength, first + share)
      next = end
      while (from < end) {
        const failure = await runSeries(
          { of, seed, from, count: end - from, steps, url: server?.url },
          counts,
        )
        const played = failure?.series.count ?? end - from
        from += played
        agreed += failure === undefined ? played : played - 1
        if (failure === undefined) continue
        failed += 1
        const isNew = !broken.has(failure.rule)
        broken.add(failure.rule)
        if (isNew) console.error(`\n${describeFailure(steps ? failure : await shrink(failure))}`)
        if (!values['keep-going']) return
      }
    }
  }
  await Promise.all(Array.from({ length: server === undefined ? 1 : serverSeriesMax }, work))
  const { user, system } = process.cpuUsage(before)
  return {
    agreed,
    failed,
    ...Object.fromEntries(countNames.map((name) => [name, counts[name]])),
    seconds: Math.round((performance.now() - startedMs) / 1000),
    'processor s': Math.round((user + system) / 1e6),
  }
}

/** PBFT checks dozens of signatures for each call, so it plays only the first third of the histories. */
function weightOf(of: StoreName): number {
  return of === 'pbft' ? 1 : 3
}

function refuse(message: string): never {
  console.error(`histories: ${message}`)
  process.exit(2)
}
