// myelin cluster recover: goes on from the copy of this agent.

import { agentOptions, defineCommand, usageError } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'

const loss =
  'Whatever the cluster has confirmed and this agent has not received is lost, and a write that has failed may take effect.'

export const clusterRecover = defineCommand({
  name: 'cluster recover',
  summary: 'Go on from the copy of this agent after a majority is lost for good.',
  details: [
    `${loss} If the missing members can be started, do that instead.`,
    'Start all survivors, and run it at one. It refuses while there is a quorum, or if another survivor has a later copy.',
    'The agent becomes the only member of a new Raft cluster with the same values. Revisions and fences leap ahead, and the old log is kept.',
  ],
  options: {
    yes: { kind: 'flag', describes: 'Accept the loss.' },
    force: { kind: 'flag', describes: 'Use this copy, whatever other members say of theirs.' },
    ...agentOptions,
  },
  examples: ['myelin cluster recover --yes'],
  run: async ({ options, host, output, signal }) => {
    if (!options.yes) throw usageError(`${loss} To accept that, add --yes`)
    await using control = await host.openAgent<ClusterMethods>(options)
    const done = await control.call('cluster-recover', { isForced: options.force }, signal)
    output.result(done, function* () {
      yield `recovered up to entry ${done.entries}; anything later is lost`
      if (done.keptAt !== undefined) yield `the old log is in ${done.keptAt}`
      if (done.hasToleratedLies) yield 'the new cluster tolerates crashes, and no members that lie'
      yield 'this agent is the only member; to take another one back, run there:'
      yield '  myelin cluster leave --force'
      yield `  myelin cluster join --from ${done.agent}`
      yield 'and here: myelin cluster add AGENT'
    })
    return 0
  },
})
