// myelin cluster leave.

import { agentOptions, defineCommand } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'

export const clusterLeave = defineCommand({
  name: 'cluster leave',
  summary: 'Leave the cluster, and delete the copy of this agent.',
  details: [
    'The cluster removes the agent first. When the last member leaves, all values are gone.',
    'With --force, the agent also leaves if the others cannot remove it. Its log is kept aside then, and it cannot return until they have removed it.',
  ],
  options: {
    force: { kind: 'flag', describes: 'Leave even without a quorum.' },
    ...agentOptions,
  },
  examples: ['myelin cluster leave'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openAgent<ClusterMethods>(options)
    const left = await control.call('cluster-leave', { isForced: options.force }, signal)
    output.result(left, function* () {
      yield 'left the cluster'
      if (left.keptAt !== undefined) yield `the old state is in ${left.keptAt}`
      if (!left.isRemoved)
        yield `the others still count this agent; at one of them, run: myelin cluster remove ${left.agent}`
    })
    return 0
  },
})
