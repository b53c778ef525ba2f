// myelin group invite: invites an agent.

import { agentNaming, agentOptions, defineCommand, printable } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupInvite = defineCommand({
  name: 'group invite',
  summary: 'Invite an agent to a group. It joins when it accepts.',
  options: {
    text: { kind: 'text', value: 'TEXT', describes: 'A message to the agent that you invite.' },
    ...agentOptions,
  },
  operands: {
    group: { describes: 'Id or name of the group.' },
    agent: { describes: 'Agent id, name or address with /p2p/.' },
  },
  examples: ['myelin group invite night-shift bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const { group, agent: named } = operands
    const text = options.text === undefined ? {} : { text: options.text }
    const { agent } = await control.call('group-invite', { group, agent: named, ...text }, signal)
    const nameOf = await agentNaming(control, output)
    output.result({ group, agent }, () => [`invited ${nameOf(agent)} to ${printable(group)}`])
    return 0
  },
})
