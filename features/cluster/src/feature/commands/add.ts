// myelin cluster add.

import { agentOptions, defineCommand } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'

export const clusterAdd = defineCommand({
  name: 'cluster add',
  summary: 'Add an agent to the cluster.',
  details: [
    'Run "myelin cluster join" at that agent first: one that does not answer within ten seconds is not added. With --learner, it gets everything and does not vote.',
    'With --replace, a member leaves in the same change, so a Byzantine cluster of four needs no fifth.',
  ],
  options: {
    learner: { kind: 'flag', describes: 'Do not let it vote.' },
    replace: { kind: 'text', value: 'MEMBER', describes: 'Remove this member in the same change.' },
    ...agentOptions,
  },
  operands: { agent: { describes: 'Id or name of the agent.' } },
  examples: ['myelin cluster add bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<ClusterMethods>(options)
    const found = await control.call(
      'cluster-add',
      {
        agent: operands.agent,
        isLearner: options.learner,
        ...(options.replace !== undefined && { replace: options.replace }),
      },
      signal,
    )
    output.result(found, () => [
      found.wasMember === true
        ? `${found.agent} is a member already; nothing has changed`
        : `added ${found.agent}${options.replace === undefined ? '' : ` in place of ${options.replace}`}`,
    ])
    return 0
  },
})
