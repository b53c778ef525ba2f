// myelin cluster move: another address for etcd or NATS.

import { agentOptions, defineCommand } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'

export const clusterMove = defineCommand({
  name: 'cluster move',
  summary: 'Reach the etcd or NATS of the cluster at another address.',
  details: [
    'Run it at every member. It copies nothing, and refuses a store that does not hold the data of this cluster, or holds an older state of it.',
  ],
  options: { ...agentOptions },
  operands: { address: { describes: 'As for "cluster start --at".' } },
  examples: ['myelin cluster move etcd://10.0.0.6:2379'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<ClusterMethods>(options)
    const moved = await control.call('cluster-move', { at: operands.address }, signal)
    output.result(moved, () => [`the cluster is at ${moved.at}`])
    return 0
  },
})
