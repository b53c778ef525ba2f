// Kills a process again and again while it works, and looks whether all that it answered has lasted.
//
//   npm run lab -- crash SUBJECT
//     --rounds N        how often it is killed, 100 by default
//     --power-cut       on an ext4 image that ends with it; needs root
//     --tolerates lies  for the cluster: four members with PBFT instead of five with Raft
//
// Subjects: audit (the audit log), bundles (the bundle store), ca (the certificate authority), mail (the mailbox), vault, and cluster,
// whose members are killed, stand still and lose packets while clients use it.

import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { bundlePrograms } from '../../../scripts/bundle.ts'
import { auditSubject } from './audit.ts'
import { authoritySubject } from './authority.ts'
import { bundlesSubject } from './bundles.ts'
import { mailSubject } from './mail.ts'
import { crashRounds } from './rounds.ts'
import type { CrashSubject } from './subject.ts'
import { vaultSubject } from './vault.ts'

const subjects: readonly CrashSubject[] = [
  auditSubject,
  authoritySubject,
  bundlesSubject,
  mailSubject,
  vaultSubject,
]

const { values, positionals } = parseArgs({
  options: {
    rounds: { type: 'string', default: '100' },
    'power-cut': { type: 'boolean', default: false },
    tolerates: { type: 'string', default: 'crashes' },
  },
  allowPositionals: true,
})
const subject = subjects.find(({ name }) => name === positionals[0])
const rounds = Number(values.rounds)
if (positionals[0] === 'cluster' && rounds > 0) process.exit(await crashCluster())
if (subject === undefined || !(rounds > 0)) {
  const names = [...subjects.map(({ name }) => name), 'cluster'].join(' | ')
  console.error(`usage: npm run lab -- crash ${names} [--rounds N]`)
  process.exit(2)
}

const onRound = (round: number, answers: number) => {
  if (round % 10 === 0) console.log(`${round} kills, ${answers} answers, all there`)
}
const { answers, faults, folder } = await crashRounds(subject, {
  rounds,
  isPowerCut: values['power-cut'],
  onRound,
})
for (const fault of faults.slice(0, 20)) console.error(fault)
if (faults.length > 0) {
  console.error(`${faults.length} of ${answers} answers did not last; see ${folder}`)
  process.exit(1)
}
console.log(`${subject.name}: killed ${rounds} times; ${answers} answers, none lost`)

/** Returns the exit code. */
async function crashCluster(): Promise<number> {
  const { tolerates } = values
  if (tolerates !== 'crashes' && tolerates !== 'lies') {
    console.error(`--tolerates must be crashes or lies, not "${tolerates}"`)
    return 2
  }
  if (skipWithoutNamespaces !== false)
    console.log(`cluster: no partitions and no packet loss: ${skipWithoutNamespaces}`)
  process.env.JOINED_COMMAND ??= join(await bundlePrograms({}), 'main.mjs')
  // It starts the command that this variable names.
  const { clusterRounds } = await import('./cluster/rounds.ts')
  const stop = new AbortController()
  for (const name of ['SIGINT', 'SIGTERM'] as const) process.once(name, () => stop.abort())
  let done = 0
  const { faults, folder, counts, calls, unanswered } = await clusterRounds({
    rounds,
    tolerates,
    signal: stop.signal,
    onRound: (round, clients) => {
      done = round
      if (round % 10 === 0) console.log(`${round} rounds, ${clients.calls} calls, all explained`)
    },
  })
  for (const fault of faults.slice(0, 20)) console.error(fault)
  const listed = Object.entries(counts).map(([kind, count]) => `${count} ${kind}`)
  console.log(`cluster: ${done} rounds with ${listed.join(', ')}`)
  if (faults.length > 0) {
    console.error(`${faults.length} faults; see ${folder}`)
    return 1
  }
  console.log(
    `${calls} calls (${unanswered} without an answer) are linearizable, and no write is lost`,
  )
  return 0
}
