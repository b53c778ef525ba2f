// myelin cluster start: founds a cluster.

import { agentOptions, defineCommand, usageError } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'

export const clusterStart = defineCommand({
  name: 'cluster start',
  summary: 'Start a consensus cluster: a key-value store, locks and decisions.',
  details: [
    'Run it at each of the first members, with the names of the others. Or run it at one agent alone, "myelin cluster join" at the others, and add them with "myelin cluster add".',
    'By default, the cluster runs Raft with leader election: three members tolerate one that is down, and five tolerate two. With --tolerates byzantine it runs PBFT: four members tolerate one that is faulty or malicious.',
    'With --at, run it at every member. For TLS, write etcds:// or tls://. Add ?password-file=FILE, ca=FILE, cert=FILE and key=FILE to the address, with & between them. NATS also takes token-file, creds-file and nkey-file.',
  ],
  options: {
    tolerates: {
      kind: 'text',
      value: 'WHAT',
      values: ['crashes', 'byzantine', 'lies'],
      describes:
        'The faults to tolerate: crashes (default), or byzantine, which needs at least four members. "lies" means the same as byzantine.',
    },
    at: {
      kind: 'text',
      value: 'ADDRESS',
      describes:
        'Keep everything in a store that you run already: etcd://HOST:2379 or nats://HOST:4222.',
    },
    name: {
      kind: 'text',
      value: 'NAME',
      describes:
        'Tells the cluster from an earlier one with the same members. Give it at each founder.',
    },
    ...agentOptions,
  },
  operands: {
    member: { describes: 'Id or name of another member.', optional: true, repeats: true },
  },
  examples: [
    'myelin cluster start',
    'myelin cluster start bob carol',
    'myelin cluster start bob carol dave --tolerates byzantine',
    'myelin cluster start --at etcd://127.0.0.1:2379',
  ],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<ClusterMethods>(options)
    const members = [...operands.member]
    const tolerates = options.tolerates === 'byzantine' ? 'lies' : (options.tolerates ?? 'crashes')
    if (tolerates !== 'crashes' && tolerates !== 'lies')
      throw usageError(`--tolerates must be crashes or byzantine, not "${tolerates}"`)
    const { at, name } = options
    if (at !== undefined && members.length > 0)
      throw usageError('with --at, name no members; run the same command at each of them')
    const place = { ...(at !== undefined && { at }), ...(name !== undefined && { name }) }
    await control.call('cluster-start', { members, isNew: true, tolerates, ...place }, signal)
    output.result({ members }, () => ['started; see it with: myelin cluster status'])
    return 0
  },
})
