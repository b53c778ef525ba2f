// myelin cluster list: lists the keys.

import { agentOptions, defineCommand, printKeys } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'

export const clusterList = defineCommand({
  name: 'cluster list',
  summary: 'List the keys of the cluster.',
  options: { ...agentOptions },
  operands: { prefix: { describes: 'Only keys that begin with this.', optional: true } },
  examples: ['myelin cluster list', 'myelin cluster list config/'],
  run: async ({ operands: { prefix }, options, host, output, signal }) => {
    await using control = await host.openAgent<ClusterMethods>(options)
    printKeys(output, await control.call('cluster-list', prefix ? { prefix } : {}, signal))
    return 0
  },
})
