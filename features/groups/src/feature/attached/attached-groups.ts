// `agent.groups` over the methods of the door. The agent is the member: it has the keys, and stores the messages.

import type { ProgramDoor } from '@myelin/feature'
import type { AsyncReads } from '@myelin/feature/attached'
import { controlTimeoutMsMax } from '@myelin/feature/methods'
import { checkOptions } from '../../errors.ts'
import { createGroupRules, joinRules, signalRules } from '../../options.ts'
import type { GroupMethods } from '../protocol.ts'
import { AttachedGroup } from './attached-group.ts'
import type { DoorGroups } from './door-group.ts'
import { charterParams, groupClient } from './group-client.ts'
import { GroupMirror } from './group-mirror.ts'
import { watchGroups } from './groups-watcher.ts'

export function attachedGroups(door: ProgramDoor<GroupMethods>): DoorGroups<AsyncReads> {
  const client = groupClient(door)
  const handles = new Map<string, { mirror: GroupMirror; group: AttachedGroup }>()
  const handleOf = async ({ id }: { readonly id: string }): Promise<AttachedGroup> => {
    let handle = handles.get(id)
    if (handle === undefined) {
      const mirror = new GroupMirror(client, id, () => handles.delete(id))
      handle = { mirror, group: new AttachedGroup(client, mirror) }
      handles.set(id, handle)
    }
    await handle.mirror.ready
    await handle.mirror.refresh()
    return handle.group
  }
  return {
    create: async (name, options = {}) => {
      checkOptions('groups.create', options, createGroupRules)
      const params = { name, suite: options.suite, ...charterParams(options) }
      return await handleOf(await client.call('group-create', params))
    },
    join: async (group, options = {}) => {
      checkOptions('groups.join', options, joinRules)
      const params = { group, from: options.from, timeoutMs: controlTimeoutMsMax }
      return await handleOf(await client.call('group-accept', params, options.signal))
    },
    enter: async (group, via, options = {}) => {
      checkOptions('groups.enter', options, signalRules)
      return await handleOf(await client.call('group-enter', { group, via }, options.signal))
    },
    renew: async (group, options = {}) => {
      checkOptions('groups.renew', options, createGroupRules)
      const params = { group, suite: options.suite, ...charterParams(options) }
      const next = await handleOf(await client.call('group-renew', params))
      for (const { mirror } of handles.values()) await mirror.refresh().catch(() => {})
      return next
    },
    open: async (group) => await handleOf(await client.call('group-state', { group })),
    list: async () => await Promise.all((await client.call('group-list', {})).groups.map(handleOf)),
    invitations: async () => (await client.call('group-invitations', {})).invitations,
    decline: async (group) => void (await client.call('group-decline', { group })),
    forget: async (group) => {
      const { id } = await client.call('group-state', { group })
      await client.call('group-forget', { group })
      handles.get(id)?.mirror.close()
      // The name also stands for the groups that this one has renewed.
      for (const { mirror } of id === group ? [] : handles.values())
        await mirror.refresh().catch((error) => error.code === 'GROUP_UNKNOWN' && mirror.close())
    },
    watch: (listener) => watchGroups(client, handleOf, listener),
  }
}
