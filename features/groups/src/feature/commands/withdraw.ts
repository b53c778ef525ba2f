// myelin group withdraw: takes an invitation back.

import { agentNaming, agentOptions, defineCommand, printable } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupWithdraw = defineCommand({
  name: 'group withdraw',
  summary: 'Withdraw an invitation that this agent has sent.',
  options: { ...agentOptions },
  operands: {
    group: { describes: 'Id or name of the group.' },
    agent: { describes: 'Id or name of the invited agent.' },
  },
  examples: ['myelin group withdraw night-shift bob'],
  run: async ({ operands: { group, agent: named }, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const { agent } = await control.call('group-withdraw', { group, agent: named }, signal)
    const nameOf = await agentNaming(control, output)
    const line = `withdrew the invitation of ${nameOf(agent)} to ${printable(group)}`
    output.result({ group, agent }, () => [line])
    return 0
  },
})
