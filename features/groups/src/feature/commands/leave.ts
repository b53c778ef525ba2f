// myelin group leave: leaves a group.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupLeave = defineCommand({
  name: 'group leave',
  summary: 'Leave a group, or delete it if this agent is its only member.',
  details: ['Another member completes that. If none can be reached, use "myelin group forget".'],
  options: { ...agentOptions },
  operands: { group: { describes: 'Id or name of the group.' } },
  examples: ['myelin group leave night-shift'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const { group } = operands
    await control.call('group-leave', { group }, signal)
    output.result({ group }, () => [`this agent is leaving ${printable(group)}`])
    return 0
  },
})
