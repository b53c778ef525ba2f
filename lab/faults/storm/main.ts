// An hour of bad days. Five agents use every feature with a store, while they, their relay, a broker and a certificate authority
// are killed, stand still, run out of disk and have clocks that jump. An operator upgrades them from the released version, backs
// them up, restores lost machines, and removes and replaces others. Afterwards nothing that was confirmed is lost, nobody honest
// counts as a liar, nobody who was removed has heard anything new, and memory is flat (design/evidence/resilience.md).
//
//   npm run lab -- storm --minutes 30
//     --minutes N     2 by default
//     --engine NAME   nats (default) or redis
//     --mail-only     only mail and certificates, without features and operator
//     --pace N        multiplies the rates of mail, items, guests and commands; by default it follows the machine
//     --snapshots     keeps the folder, with a heap snapshot of one agent after each third
//     --seed TEXT     chooses the events, though not how processes interleave; a random one by default
//   With STORM_LOG=debug the agents log everything.

import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { skipWithoutTool } from '@myelin/testkit'
import { canMount, reenter } from './disk.ts'
import { storm } from './storm.ts'

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '2' },
    pace: { type: 'string' },
    snapshots: { type: 'boolean', default: false },
    engine: { type: 'string', default: 'nats' },
    'mail-only': { type: 'boolean', default: false },
    seed: { type: 'string', default: String(randomInt(1_000_000)) },
  },
})
const minutes = Number(values.minutes)
const pace = values.pace === undefined ? undefined : Number(values.pace)
const isPace = pace === undefined || (pace > 0 && pace <= 1)
const { engine, seed, snapshots: hasSnapshots, 'mail-only': isMailOnly } = values
if (!(minutes > 0 && isPace && (engine === 'nats' || engine === 'redis'))) {
  console.error(
    'usage: npm run lab -- storm [--minutes N] [--pace N] [--engine nats|redis] [--mail-only] [--snapshots] [--seed TEXT]',
  )
  process.exit(2)
}
if (skipWithoutTool(`${engine}-server`)) {
  console.error(`there is no ${engine}-server; run: npm run install:servers`)
  process.exit(2)
}
const code = reenter()
if (code !== undefined) process.exit(code)
if (!canMount()) console.log('no full disks: this system gives no mount namespace')
// Agents end with this process, and its bundles are deleted.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
console.log(`seed ${seed}`)
const startedMs = Date.now()
const report = await storm({ minutes, pace, engine, seed, isMailOnly, hasSnapshots })
const { events, acts, items, excused, ways, renewed, revoked, trusted, held, faults } = report
const listed = (counts: Readonly<Record<string, number>>) =>
  Object.entries(counts)
    .map(([name, count]) => `${name} ${count}`)
    .join(', ')
const mib = (bytes: number) => (bytes / 2 ** 20).toFixed(1)
console.log(`${((Date.now() - startedMs) / 60_000).toFixed(1)} minutes: ${listed(events)}`)
console.log(
  `pace: ${report.paces.mean.toFixed(2)} on average, at least ${report.paces.lowest.toFixed(2)}`,
)
console.log(`operator: ${listed(acts)}`)
console.log(`confirmed: ${listed(items)}`)
console.log(`mail was stored by: ${listed(ways)}`)
console.log(`${renewed} certificates renewed, ${revoked} revoked; ${trusted} agents trusted`)
console.log(
  `${excused} items other than mail are missing for a documented cause: a removal or a lost machine`,
)
console.log(`heap after a collection, by thirds: ${held.map(mib).join(', ')} MiB`)
if (hasSnapshots) console.log(`heap snapshots: ${report.folder}`)
for (const fault of faults.slice(0, 20)) console.error(fault)
if (faults.length > 0) {
  console.error(`${faults.length} faults; see ${report.folder}`)
  process.exit(1)
}
if (isMailOnly) console.log('no mail lost, nobody revoked heard, audit logs whole')
else console.log('nothing else lost, no liar, nothing new heard after a removal, audit logs whole')
process.exit(0)
