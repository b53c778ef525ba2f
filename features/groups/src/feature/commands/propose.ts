// myelin group propose: starts a vote.

import {
  agentOptions,
  defineCommand,
  durationOption,
  printable,
  timeoutMsMax,
} from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupPropose = defineCommand({
  name: 'group propose',
  summary: 'Start a vote among the members of a group.',
  options: {
    choice: {
      kind: 'text',
      short: 'c',
      value: 'CHOICE',
      repeats: true,
      describes: 'A possible answer (default: yes and no).',
    },
    for: { kind: 'text', value: 'TIME', describes: 'Duration of the vote: 30s, 5m (default), 2h.' },
    ...agentOptions,
  },
  operands: {
    group: { describes: 'Id or name of the group.' },
    question: { describes: 'The question to vote on.' },
  },
  examples: ["myelin group propose night-shift 'Deploy tonight?' --for 10m"],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const forMs = durationOption('for', options.for, timeoutMsMax)
    const choices = options.choice.length > 0 ? { choices: [...options.choice] } : {}
    const { group, question } = operands
    const params = { group, question, ...choices, ...(forMs !== undefined && { forMs }) }
    const ballot = await control.call('group-propose', params, signal)
    output.result(ballot, () => [
      `vote with: myelin group vote ${printable(group)} ${ballot.id} ${ballot.choices.join('|')}`,
    ])
    return 0
  },
})
