// myelin group forget: deletes a group on this agent.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupForget = defineCommand({
  name: 'group forget',
  summary: 'Delete a group and its keys on this agent.',
  details: [
    'The other members are not told, and go on listing this agent. If one of them can be reached, use "myelin group leave" first.',
  ],
  options: { ...agentOptions },
  operands: { group: { describes: 'Id or name of the group.' } },
  examples: ['myelin group forget night-shift'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const { group } = operands
    await control.call('group-forget', { group }, signal)
    output.result({ group }, () => [`this agent has forgotten ${printable(group)}`])
    return 0
  },
})
