// myelin group list: the groups of this agent.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupList = defineCommand({
  name: 'group list',
  summary: 'List the groups of this agent.',
  options: { ...agentOptions },
  examples: ['myelin group list'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const { groups } = await control.call('group-list', {}, signal)
    output.result({ groups }, function* () {
      if (groups.length === 0) {
        yield 'this agent is in no group; create one with "myelin group create NAME"'
        return
      }
      const rows = groups.map(({ name, id, members, epoch, unread, isMember, successor }) => [
        printable(name),
        id,
        !isMember ? 'left' : successor === undefined ? String(members.length) : 'renewed',
        String(epoch),
        String(unread),
      ])
      yield* output.table([['NAME', 'GROUP', 'MEMBERS', 'EPOCH', 'UNREAD'], ...rows])
      for (const { name, gaps, successor } of groups) {
        const { length } = gaps
        if (length > 0 && successor === undefined)
          yield `undelivered messages in ${printable(name)}: ${length}; --json lists them as "gaps"`
      }
    })
    return 0
  },
})
