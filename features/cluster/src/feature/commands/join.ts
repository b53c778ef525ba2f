// myelin cluster join: waits until a cluster adds this agent.

import { agentOptions, defineCommand } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'

export const clusterJoin = defineCommand({
  name: 'cluster join',
  summary: 'Let a cluster add this agent.',
  details: [
    'Then run "myelin cluster add" with the name of this agent at a member of the cluster.',
    'If the cluster is Byzantine fault tolerant, name all agents that have founded it: what others say of the cluster is checked with their keys.',
  ],
  options: {
    from: {
      kind: 'text',
      value: 'AGENT',
      repeats: true,
      describes: 'Follow only this member, and the leader that it names.',
    },
    name: { kind: 'text', value: 'NAME', describes: 'The name that those founders have given it.' },
    ...agentOptions,
  },
  operands: {
    founder: { describes: 'Id or name of a founder.', optional: true, repeats: true },
  },
  examples: ['myelin cluster join --from alice', 'myelin cluster join alice bob carol dave'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<ClusterMethods>(options)
    const members = [...operands.founder]
    const tolerates = members.length > 0 ? 'lies' : 'crashes'
    const from = options.from.length > 0 && { from: [...options.from] }
    const name = options.name !== undefined && { name: options.name }
    await control.call(
      'cluster-start',
      { members, isNew: false, tolerates, ...from, ...name },
      signal,
    )
    output.result({}, () => [
      'ready; at a member of the cluster, run: myelin cluster add AGENT',
      ...(tolerates === 'lies'
        ? [
            'repeat that at more members than may lie; an agent that is still a member is back at once, and counts as one that lies if it has lost its log',
          ]
        : []),
      ...(from || members.length > 0
        ? []
        : ['without --from, the agent joins only if it finds no second cluster among its peers']),
    ])
    return 0
  },
})
