// myelin group decline: declines an invitation.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupDecline = defineCommand({
  name: 'group decline',
  summary: 'Decline an invitation to a group.',
  options: { ...agentOptions },
  operands: { group: { describes: 'Id or name of the group.' } },
  examples: ['myelin group decline night-shift'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const { group } = operands
    await control.call('group-decline', { group }, signal)
    output.result({ group }, () => [`declined the invitation to ${printable(group)}`])
    return 0
  },
})
