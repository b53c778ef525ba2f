// Kills, freezes and cuts off one of three real servers of etcd or NATS in each round, while five agents use them as their
// cluster. Fails unless the history is linearizable, each watcher has seen each write once and in order, no two agents have held
// a lock at once, and the calls have gone on in time.
//
//   npm run lab -- stores etcd --rounds 100
//     etcd | nats      which store
//     --rounds N       10 by default
//     --program NAME   the server, such as etcd-newest or nats-server-newest from: npm run install:servers -- --newest
//     --replicas N     of a bucket in NATS that is made beforehand; by default the agents make it
//     --verbose        a line for each round
//
// It needs Linux, with ip and nft.

import { mkdtempSync, rmSync } from 'node:fs'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { skipWithoutTool } from '@myelin/testkit'
import { judge } from './checks.ts'
import { playRounds, timeTable } from './rounds.ts'
import { startServers } from './servers.ts'
import { stores } from './stores.ts'
import { Workers } from './workers.ts'

const { values, positionals } = parseArgs({
  options: {
    rounds: { type: 'string', default: '10' },
    program: { type: 'string' },
    replicas: { type: 'string' },
    verbose: { type: 'boolean', default: false },
  },
  allowPositionals: true,
})
const store = new Map(Object.entries(stores)).get(positionals.join(' '))
const replicas = Number(values.replicas) || undefined
const count = Number(values.rounds)
if (store === undefined || !Number.isInteger(count) || count < 1)
  refuse('usage: npm run lab -- stores etcd|nats [--rounds N] [--program NAME] [--replicas N]')
if (Object.keys(networkInterfaces()).length > 0)
  refuse('this needs a network of its own; start it with: npm run lab -- stores')
const program = values.program ?? store.program
if (!program.includes('/') && skipWithoutTool(program as 'etcd'))
  refuse(`there is no ${program}; run: npm run install:servers -- --newest`)

for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130))
const folder = mkdtempSync(join(tmpdir(), 'myelin-stores-'))
const beganMs = performance.now()
const faults: string[] = []
{
  await using servers = await startServers({ store, program, folder, replicas })
  await using workers = await Workers.start(servers.url)
  const tell = (line: string) => values.verbose && console.log(line)
  const rounds = await playRounds({ servers, workers, count, tell })
  const verdict = judge(await workers.finish())
  const seconds = Math.round((performance.now() - beganMs) / 1000)
  console.log(`${servers.version}, ${count} rounds in ${seconds} s`)
  console.log([...timeTable(rounds), ...verdict.figures].join('\n'))
  faults.push(...verdict.faults, ...rounds.flatMap(({ late }) => late))
}
if (faults.length === 0) rmSync(folder, { recursive: true, force: true })
else console.error([...faults.slice(0, 20), `the logs of the servers are in ${folder}`].join('\n'))
console.log(faults.length === 0 ? 'stores: all holds' : `stores: ${faults.length} faults`)
process.exitCode = faults.length === 0 ? 0 : 1

function refuse(reason: string): never {
  console.error(reason)
  process.exit(2)
}
