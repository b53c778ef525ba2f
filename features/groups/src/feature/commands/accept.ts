// myelin group accept: accepts an invitation.

import { agentOptions, defineCommand, printable, timeoutOf, timeoutOption } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupAccept = defineCommand({
  name: 'group accept',
  summary: 'Accept an invitation to a group.',
  options: { ...timeoutOption, ...agentOptions },
  operands: { group: { describes: 'Id or name of the group.' } },
  examples: ['myelin group accept night-shift'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const timeoutMs = timeoutOf(options)
    const params = { group: operands.group, ...(timeoutMs !== undefined && { timeoutMs }) }
    const { id, name, members } = await output.waiting(
      control.call('group-accept', params, signal),
      'waiting for a member to let this agent in; you can stop with Ctrl-C, and it still joins',
    )
    output.result({ id, name, members }, () => [
      `this agent is in ${printable(name)}; other members: ${members.length - 1}`,
    ])
    return 0
  },
})
