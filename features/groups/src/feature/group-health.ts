// What an operator should know about the groups of an agent.

import { describeError } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { Group } from '../group.ts'
import type { Groups } from '../groups.ts'
import { gapShownMs } from '../limits.ts'

export function groupLines(groups: Groups, self: AgentId, nowMs: number): readonly HealthLine[] {
  const { failure, damaged } = groups.troubles()
  const lines = groups
    .list()
    .flatMap((group) =>
      group.isMember
        ? [...linesOf(group, self), ...splitLines(group), ...gapLines(group, nowMs)]
        : [],
    )
  for (const id of damaged) {
    const says = `the records of the group ${id} are damaged, and were set aside`
    const mend = `let a member run: myelin group invite ${id} ${self}`
    lines.push({ check: 'damaged', state: 'fault', says, mend })
  }
  if (failure === undefined) return lines
  const mend = 'make room on the disk; the groups then go on by themselves'
  return [{ check: 'store', state: 'fault', says: describeError(failure), mend }, ...lines]
}

function splitLines({ id, name, rivals }: Group): HealthLine[] {
  if (rivals.length === 0) return []
  const says = `the group ${JSON.stringify(name)} may have split: ${rivals.join(', ')} was removed here, and has gone on as an admin`
  const mend = `compare "myelin group members ${id}" at all members; those of one side run "myelin group forget ${id}", and an admin of the other invites them`
  return [{ check: 'split', state: 'warning', says, mend }]
}

/** What a policy refuses is no trouble. */
function gapLines({ name, gaps }: Group, nowMs: number): HealthLine[] {
  const { length } = gaps.filter((gap) => gap.reason !== 'refused' && nowMs - gap.atMs < gapShownMs)
  if (length === 0) return []
  const says = `the group ${JSON.stringify(name)} has not delivered ${length} message${length === 1 ? '' : 's'} in the last day`
  const mend = 'find them under "gaps" in "myelin group list --json", and have them sent again'
  return [{ check: 'gaps', state: 'warning', says, mend }]
}

function linesOf(
  { id, name, members, charter, outOfStep, unread }: Group,
  self: AgentId,
): HealthLine[] {
  const group = `the group ${JSON.stringify(name)}`
  const figures = { members_out_of_step: outOfStep.length, unread_messages: unread }
  const line = { check: 'step', figures }
  const step: HealthLine =
    outOfStep.length === 0
      ? {
          ...line,
          state: 'ok',
          says: `${group} has ${members.length} member${members.length === 1 ? '' : 's'}`,
        }
      : {
          ...line,
          state: 'warning',
          says: `${group} cannot read ${outOfStep.join(', ')}, because a change of keys is missing here`,
          mend: `bring that member and an admin online; if it lasts, run "myelin group forget ${id}", and let a member run "myelin group invite ${id} ${self}"`,
        }
  if (members.some(({ agent }) => charter.admins.includes(agent))) return [step]
  const says = `${group} has no admin, so no member can be removed`
  const mend = 'move to a new group: myelin group create NAME'
  return [step, { check: 'admin', state: 'warning', says, mend }]
}
