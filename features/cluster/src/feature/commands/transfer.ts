// myelin cluster transfer.

import { agentOptions, defineCommand } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'

export const clusterTransfer = defineCommand({
  name: 'cluster transfer',
  summary: 'Transfer the leadership of the cluster to another member.',
  options: {
    ...agentOptions,
  },
  operands: { agent: { describes: 'Id or name of the agent.' } },
  examples: ['myelin cluster transfer bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<ClusterMethods>(options)
    const found = await control.call('cluster-transfer', { agent: operands.agent }, signal)
    output.result(found, () => [`leadership has gone to ${found.agent}`])
    return 0
  },
})
