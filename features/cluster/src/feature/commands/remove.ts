// myelin cluster remove.

import { agentOptions, defineCommand } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'

export const clusterRemove = defineCommand({
  name: 'cluster remove',
  summary: 'Remove an agent from the cluster.',
  options: {
    ...agentOptions,
  },
  operands: { agent: { describes: 'Id or name of the agent.' } },
  examples: ['myelin cluster remove bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<ClusterMethods>(options)
    const found = await control.call('cluster-remove', { agent: operands.agent }, signal)
    output.result(found, () => [
      found.wasMember === false
        ? `${found.agent} is no member; nothing has changed`
        : `removed ${found.agent}`,
    ])
    return 0
  },
})
