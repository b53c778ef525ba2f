// How memberships end: those of an agent whose trust has ended, and this agent's own.

import { describeError } from '@myelin/base'
import type { RemainingPart, RemainingParts } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { GroupError } from '../errors.ts'
import { type Group, internals } from '../group.ts'

function partsOf(
  removed: AgentId,
  groups: readonly Group[],
  self: AgentId,
): readonly RemainingPart[] {
  return groups.flatMap((group) => {
    const { id, name, isMember, charter } = group
    const all = [...group[internals].generations.members]
    if (!isMember || !all.includes(removed)) return []
    const part = { kind: 'group', id, name } as const
    const admins = charter.admins.filter((admin) => admin !== removed && all.includes(admin))
    const at = admins.includes(self) ? self : admins[0]
    // It takes another member to complete a leave.
    const verb = all.length > 2 ? 'leave' : 'forget'
    if (at === undefined) return [{ ...part, command: `myelin group ${verb} ${id}` }]
    const command = `myelin group remove ${id} ${removed}`
    return [{ ...part, command, ...(at !== self && { at }) }]
  })
}

/** Removes the agent from the groups in which this one is an admin. */
export async function removeFromGroups(
  removed: AgentId,
  groups: readonly Group[],
  { self, mayEnd }: { readonly self: AgentId; readonly mayEnd: boolean },
): Promise<RemainingParts> {
  const [ended, remaining]: [RemainingPart[], RemainingPart[]] = [[], []]
  for (const group of groups)
    for (const part of partsOf(removed, [group], self)) {
      if (!mayEnd || !group.isAdmin) remaining.push(part)
      else
        await group.remove(removed).then(
          () => ended.push({ kind: part.kind, id: group.id, name: group.name }),
          (error) => remaining.push({ ...part, note: describeError(error) }),
        )
    }
  return { ended, remaining, unchecked: [] }
}

/** Leaves all groups, or none if one would be left without an admin. */
export async function leaveAll(groups: readonly Group[], self: AgentId): Promise<void> {
  const joined = groups.filter(
    (group) => group.isMember && group[internals].generations.members.size > 1,
  )
  const hasOtherAdmin = ({ members, charter }: Group) =>
    members.some(({ agent }) => agent !== self && charter.admins.includes(agent))
  const needed = joined.find((group) => group.isAdmin && !hasOtherAdmin(group))
  if (needed !== undefined) {
    const message = `this agent is the last admin of the group ${needed.id}; remove its members with "myelin group remove", or leave them without an admin: myelin group forget ${needed.id}`
    throw new GroupError('GROUP_FORBIDDEN', message, { kind: 'usage' })
  }
  for (const group of joined.filter(hasOtherAdmin)) await group.leave()
}
