// myelin group invites: lists open invitations.

import { agentNaming, agentOptions, defineCommand, printable } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupInvites = defineCommand({
  name: 'group invites',
  summary: 'List the invitations to groups that this agent has not answered.',
  options: { ...agentOptions },
  examples: ['myelin group invites'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const { invitations } = await control.call('group-list', {}, signal)
    const nameOf = await agentNaming(control, output)
    output.result({ invitations }, function* () {
      if (invitations.length === 0) {
        yield 'there are no open invitations'
        return
      }
      const rows = invitations.map(({ name, group, from, members, expiresMs, text }) => [
        printable(name),
        group,
        nameOf(from),
        String(members),
        new Date(expiresMs).toISOString(),
        printable(text),
      ])
      yield* output.table([['NAME', 'GROUP', 'FROM', 'MEMBERS', 'UNTIL', 'TEXT'], ...rows], {
        spare: ['MEMBERS'],
        wrap: 'TEXT',
      })
    })
    return 0
  },
})
