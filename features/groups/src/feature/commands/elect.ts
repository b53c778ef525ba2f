// myelin group elect: votes for a member to replace a lost admin.

import { agentNaming, agentOptions, defineCommand, printable } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupElect = defineCommand({
  name: 'group elect',
  summary: 'Vote for a member to replace the lost admins of a group.',
  details: [
    'It needs its own vote, those of half of all members, and those of most members that are not admins.',
    'It then renews the group as its admin, and removes the admins that have not voted for it.',
  ],
  options: { ...agentOptions },
  operands: {
    group: { describes: 'Id or name of the group.' },
    agent: { describes: 'Agent id or name of the new admin.' },
  },
  examples: ['myelin group elect night-shift bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const election = await control.call('group-elect', operands, signal)
    const nameOf = await agentNaming(control, output)
    const { candidate, voters, hasQuorum } = election
    const [name, group] = [nameOf(candidate), printable(operands.group)]
    output.result({ group: operands.group, ...election }, () => [
      `votes for ${name} as the admin of ${group}: ${voters.map(nameOf).join(', ')}`,
      hasQuorum
        ? `that is enough; the members move when they reach ${name}, as "myelin group members" shows`
        : `more members have to run this command, and ${name} has to be among them`,
    ])
    return 0
  },
})
