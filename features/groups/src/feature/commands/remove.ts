// myelin group remove: removes a member.

import { agentNaming, agentOptions, defineCommand, printable } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupRemove = defineCommand({
  name: 'group remove',
  summary: 'Remove a member. It cannot read messages that are sent later.',
  options: { ...agentOptions },
  operands: {
    group: { describes: 'Id or name of the group.' },
    agent: { describes: 'Agent id or name.' },
  },
  examples: ['myelin group remove night-shift mallory'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const { group, agent: named } = operands
    const { agent } = await control.call('group-remove', { group, agent: named }, signal)
    const nameOf = await agentNaming(control, output)
    output.result({ group, agent }, () => [`removed ${nameOf(agent)} from ${printable(group)}`])
    return 0
  },
})
