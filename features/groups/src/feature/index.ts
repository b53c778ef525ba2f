// Groups as a feature of an agent.

import { type Feature, forwardTo } from '@myelin/feature'
import type { AnyReads } from '@myelin/feature/attached'
import type { AgentGroups, GroupsLife, RunningGroups } from './agent-groups.ts'
import type { DoorGroups } from './attached/door-group.ts'
import type { GroupsCore } from './certificates.ts'
import { doorOperations } from './door-operations.ts'
import { handleFrames } from './frame-intake.ts'
import { databaseName, groupFrameType, keyName, listName } from './names.ts'
import type { GroupMethods } from './protocol.ts'

export type { AgentGroups }

const methods = [
  'create',
  'decline',
  'enter',
  'forget',
  'invitations',
  'join',
  'list',
  'open',
  'renew',
  'watch',
] as const

export interface GroupsMembers {
  /** End-to-end encrypted groups (docs/guides/messages/encrypted-groups.md). */
  readonly groups: AgentGroups
}

interface Shape {
  readonly attached: {
    readonly members: GroupsMembers
    readonly adapter: GroupsMembers
    readonly life: GroupsLife
    close(): void
  }
  readonly common: { readonly groups: DoorGroups<AnyReads> }
  readonly methods: GroupMethods
  readonly core: GroupsCore
}

export const groups: Feature<RunningGroups, Record<never, never>, Shape> = {
  name: 'groups',
  partKind: 'group',
  // Not among `messageTypes`, because a frame has to outlast a failure to open.
  reservedTypes: [groupFrameType],
  // Keys for group messages must be used only once, and a copy would use them again.
  stores: [
    { path: databaseName, writers: 'own lock', save: 'never', restore: 'starts anew' },
    { path: keyName, writers: 'own lock', save: 'never', restore: 'starts anew' },
    {
      path: listName,
      opensFeature: false,
      writers: 'own lock',
      save: 'copy',
      restore: 'starts anew',
    },
  ],
  restore: async ({ folder, names }) =>
    names.includes(listName) ? (await import('./group-list-file.ts')).lostGroups(folder) : [],
  attach: (host, slot) => {
    const life = { closing: new AbortController(), isEnded: false }
    handleFrames(host, slot, life)
    const members = { groups: forwardTo(slot, methods) }
    return { members, adapter: members, life, close: () => life.closing.abort() }
  },
  open: async (host, { life }) => (await import('./home-groups.ts')).openHomeGroups(host, life),
  control: async () => (await import('./control.ts')).groupControl,
  doorOperations,
  completions: {
    groups: {
      placeholder: 'GROUP',
      names: async (agent) => {
        const { groups: joined, invitations } = await agent.call('group-list', {})
        const current = joined.filter(({ successor }) => successor === undefined)
        return [...current, ...invitations].map(({ name }) => name)
      },
    },
  },
  commandGroups: { group: 'End-to-end encrypted groups' },
  commands: {
    'group create': async () => (await import('./commands/create.ts')).groupCreate,
    'group list': async () => (await import('./commands/list.ts')).groupList,
    'group invite': async () => (await import('./commands/invite.ts')).groupInvite,
    'group withdraw': async () => (await import('./commands/withdraw.ts')).groupWithdraw,
    'group invites': async () => (await import('./commands/invites.ts')).groupInvites,
    'group accept': async () => (await import('./commands/accept.ts')).groupAccept,
    'group decline': async () => (await import('./commands/decline.ts')).groupDecline,
    'group members': async () => (await import('./commands/members.ts')).groupMembers,
    'group send': async () => (await import('./commands/send.ts')).groupSend,
    'group listen': async () => (await import('./commands/listen.ts')).groupListen,
    'group remove': async () => (await import('./commands/remove.ts')).groupRemove,
    'group promote': async () => (await import('./commands/promote.ts')).groupPromote,
    'group elect': async () => (await import('./commands/elect.ts')).groupElect,
    'group leave': async () => (await import('./commands/leave.ts')).groupLeave,
    'group forget': async () => (await import('./commands/forget.ts')).groupForget,
    'group propose': async () => (await import('./commands/propose.ts')).groupPropose,
    'group vote': async () => (await import('./commands/vote.ts')).groupVote,
  },
}
