// myelin group promote: makes a member an admin.

import { agentNaming, agentOptions, defineCommand, printable } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupPromote = defineCommand({
  name: 'group promote',
  summary: 'Make a member another admin of a group.',
  options: { ...agentOptions },
  operands: {
    group: { describes: 'Id or name of the group.' },
    agent: { describes: 'Agent id or name of the member.' },
  },
  examples: ['myelin group promote night-shift bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const { agent } = await control.call('group-promote', operands, signal)
    const nameOf = await agentNaming(control, output)
    const { group } = operands
    output.result({ group, agent }, () => [`${nameOf(agent)} is an admin of ${printable(group)}`])
    return 0
  },
})
