// The round trip of a session and of its peers between two network namespaces that a veth pair joins: two hosts as the
// kernel sees them, on the processors of one machine. The same over the loopback comes first, in the same run.
//
//   npm run lab -- bench-network [--rounds 5]     needs Linux and root; the document goes to the standard output

import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Machine, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'

const near = { address: '10.0.0.1', port: 'near' }
const far = { address: '10.0.0.2', port: 'far' }
const { values } = parseArgs({ options: { rounds: { type: 'string', default: '5' } } })

if (skipWithoutNamespaces !== false) {
  console.error(`bench: skipped: ${skipWithoutNamespaces}`)
} else {
  await using stack = new AsyncDisposableStack()
  const [here, there] = ['near', 'far'].map((name) =>
    stack.adopt(new Machine(`myelin-bench-${process.pid}-${name}`), (machine) => machine.close()),
  ) as [Machine, Machine]
  const pair = ['link', 'add', near.port, 'type', 'veth', 'peer', 'name', far.port]
  here.run('ip', [...pair, 'netns', there.namespace])
  for (const [machine, { address, port }] of [
    [here, near],
    [there, far],
  ] as const) {
    machine.run('ip', ['address', 'add', `${address}/24`, 'dev', port])
    machine.run('ip', ['link', 'set', port, 'up'])
  }
  const loopback = await measure(here, {})
  const network = await measure(here, {
    BENCH_FAR_HOST: far.address,
    BENCH_FAR_NAMESPACE: there.namespace,
  })
  const rows = [
    ...loopback.rows.map((row) => ({ ...row, metric: `${row.metric}, loopback` })),
    ...network.rows.map((row) => ({ ...row, metric: `${row.metric}, veth pair` })),
  ]
  console.log(JSON.stringify({ ...network, name: 'network', rows }, null, 2))
}

interface Result {
  readonly rows: readonly { readonly metric: string }[]
}

async function measure(machine: Machine, place: Readonly<Record<string, string>>): Promise<Result> {
  const command = join(import.meta.dirname, '../../../apps/cli/src/main.ts')
  const bench = ['bench', 'session', '--only', '1 KiB round trip', '--rounds', values.rounds]
  const words = ['--conditions=@myelin/source', command, ...bench, '--json']
  const env = { ...process.env, ...place }
  const child = machine.start(process.execPath, words, { env })
  child.stderr.pipe(process.stderr)
  return JSON.parse((await child.stdout.toArray()).join('')) as Result
}
