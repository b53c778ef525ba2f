// myelin cluster propose: asks the members for a decision.

import { packetPayloadBytesMax } from '@myelin/base'
import {
  agentOptions,
  defineCommand,
  durationOption,
  textOrInput,
  timeoutMsMax,
  usageError,
} from '@myelin/command'
import { describeDecision } from '../decision-summary.ts'
import type { ClusterMethods } from '../protocol.ts'

const levels = ['raft', 'pbft', 'dag', 'gossip'] as const

export const clusterPropose = defineCommand({
  name: 'cluster propose',
  summary: 'Ask the members of the cluster for a decision.',
  details: [
    'Programs vote with agent.cluster.judge, and people with "myelin cluster vote". The proposal is accepted when a majority of the members is for it. The exit code is 1 if it is rejected.',
    'With --level gossip, it asks all agents that it can reach, in a cluster or not. That is best effort: the majority of those that vote in time decides, and only you learn the outcome.',
    'With --level dag, the members of "myelin claim start" accept the first proposal on a topic for good, and reject all later ones. There is no vote.',
  ],
  options: {
    level: {
      kind: 'text',
      value: 'LEVEL',
      values: levels,
      describes:
        'How firm the decision is: raft, pbft, dag or gossip (default: as the cluster decides).',
    },
    for: { kind: 'text', value: 'TIME', describes: 'Duration of the vote: 30s, 5m (default 10s).' },
    ...agentOptions,
  },
  operands: {
    topic: { describes: 'What the decision is about.' },
    value: { describes: 'The proposal, or "-" for the standard input.' },
  },
  examples: [
    'myelin cluster propose learning-rate 0.01 --for 1m',
    'myelin cluster propose lunch pizza --level gossip',
  ],
  run: async (context) => {
    const { operands, options, host, output } = context
    const level = levels.find((name) => name === options.level)
    if (options.level !== undefined && level === undefined)
      throw usageError(`--level must be raft, pbft, dag or gossip, not "${options.level}"`)
    const value = await textOrInput(operands.value, packetPayloadBytesMax)
    await using control = await host.openAgent<ClusterMethods>(options)
    const forMs = durationOption('for', options.for, timeoutMsMax)
    const params = {
      topic: operands.topic,
      value,
      ...(forMs !== undefined && { forMs }),
      ...(level !== undefined && { level }),
    }
    const decided = await control.call('cluster-propose', params, context.signal)
    const decision = { ...describeDecision('', decided), level: decided.level }
    const { outcome, votesFor, votesAgainst, voters } = decision
    const among = decision.level === 'gossip' ? 'agents (best effort)' : 'members'
    output.result(decision, () => [
      `${outcome}: ${votesFor} for and ${votesAgainst} against, of ${voters} ${among}`,
    ])
    return outcome === 'accepted' ? 0 : 1
  },
})
