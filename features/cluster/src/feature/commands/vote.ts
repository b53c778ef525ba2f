// myelin cluster vote: votes on a proposal.

import { agentOptions, CliError, defineCommand, usageError } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'

export const clusterVote = defineCommand({
  name: 'cluster vote',
  summary: 'Vote on a proposal in the cluster.',
  details: ['"myelin cluster status" lists the open proposals with their ids.'],
  options: { ...agentOptions },
  operands: {
    id: { describes: 'Id of the proposal.' },
    vote: { describes: 'yes or no.', values: ['yes', 'no'] },
  },
  examples: ['myelin cluster vote 5f0c9a7be1d24c33 yes'],
  run: async ({ operands, options, host, output, signal }) => {
    const { id, vote } = operands
    if (vote !== 'yes' && vote !== 'no') throw usageError(`vote yes or no, not "${vote}"`)
    await using control = await host.openAgent<ClusterMethods>(options)
    const counted = await control.call('cluster-vote', { id, isFor: vote === 'yes' }, signal)
    if (!counted.isCounted)
      throw new CliError('CLI_INPUT', 'the vote does not count: it is over, or you have voted')
    output.result(counted, () => ['voted'])
    return 0
  },
})
