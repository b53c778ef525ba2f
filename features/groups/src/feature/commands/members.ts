// myelin group members: lists the members of a group.

import { agentOptions, defineCommand, printable, usageError } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupMembers = defineCommand({
  name: 'group members',
  summary: 'List the members of a group.',
  options: { ...agentOptions },
  operands: { group: { describes: 'Id or name of the group.' } },
  examples: ['myelin group members night-shift'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const { groups } = await control.call('group-list', {}, signal)
    const named = groups.filter(({ id, name }) => [id, name].includes(operands.group))
    const found = named.filter(({ successor }) => !named.some(({ id }) => id === successor))
    const [group] = found
    if (group === undefined || found.length > 1)
      throw usageError(
        `no group, or more than one, is called ${JSON.stringify(printable(operands.group))}; see "myelin group list" for their ids`,
      )
    output.result({ members: group.members }, function* () {
      const rows = group.members.map(({ agent, name, isAdmin }) => [
        printable(name) || '-',
        agent,
        isAdmin ? 'admin' : 'member',
      ])
      yield* output.table([['NAME', 'AGENT', 'ROLE'], ...rows])
    })
    return 0
  },
})
