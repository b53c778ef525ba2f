// How programs at the door send to a group and hear it. The peer of their frame is the group.

import type { DoorOperation } from '@myelin/feature'
import type { RunningGroups } from './agent-groups.ts'

const purpose = 'take part in groups'

export const doorOperations: readonly DoorOperation<RunningGroups>[] = [
  {
    name: 'message',
    op: 6,
    flag: 1,
    purpose,
    answer: async ({ peer, type, payload }, running) => {
      const group = running.get(peer)
      return { id: await group.send(type, payload), members: group.members.length }
    },
  },
  {
    name: 'hear',
    op: 12,
    purpose,
    channel: ({ peer }, running) => {
      const group = running.get(peer)
      return async ({ signal, give }) => {
        for await (const { from, type, id, sentMs, payload } of group.messages({ signal }))
          await give({ peer: from, type, payload, options: { id, sentMs } })
      }
    },
  },
]
