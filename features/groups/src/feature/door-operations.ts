// How programs at the door send to a group and read it.

import type { DoorOperation } from '@myelin/feature'
import type { RunningGroups } from './agent-groups.ts'
import { readFlag } from './names.ts'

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
      return async (channel) => await (await import('./door-readers.ts')).hear(group, channel)
    },
  },
  {
    name: 'read',
    op: 23,
    flag: readFlag,
    purpose,
    reader: async (name, options, running) =>
      (await import('./door-readers.ts')).read(running.get(name), options),
  },
]
