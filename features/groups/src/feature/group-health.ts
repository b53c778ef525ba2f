// What an operator should know about the groups of an agent.

import { describeError } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { type Group, internals } from '../group.ts'
import type { Groups } from '../groups.ts'
import { gapShownMs } from '../limits.ts'

export function groupLines(groups: Groups, self: AgentId, nowMs: number): readonly HealthLine[] {
  const { failure, damaged } = groups.troubles()
  const lines = groups.list().flatMap((group) => {
    if (group.successor !== undefined) return []
    if (!group.isMember) return removalLines(group, self)
    const troubles = [...claimLines(group, self), ...splitLines(group), ...gapLines(group, nowMs)]
    return [
      stepLine(group, self),
      ...adminLines(group),
      ...renewalLines(group),
      ...troubles,
      ...deadLines(group),
    ]
  })
  for (const id of damaged) {
    const says = `the records of the group ${id} are damaged, and were set aside`
    const mend = `let a member run: myelin group invite ${id} ${self}`
    lines.push({ check: 'damaged', state: 'fault', says, mend })
  }
  if (failure === undefined) return lines
  const mend = 'make room on the disk; the groups then go on by themselves'
  return [{ check: 'store', state: 'fault', says: describeError(failure), mend }, ...lines]
}

function removalLines({ id, name, charter }: Group, self: AgentId): HealthLine[] {
  if (!charter.removed.includes(self)) return []
  const says = `this agent was removed from the group ${JSON.stringify(name)}, and can neither send nor receive there`
  const mend = `let an admin run "myelin group invite GROUP ${self}", or delete the group here: myelin group forget ${id}`
  return [{ check: 'removed', state: 'warning', says, mend }]
}

function claimLines(group: Group, self: AgentId): HealthLine[] {
  const { claimants } = group[internals].membership.delivery.notices
  if (claimants.length === 0) return []
  const says = `this agent may have been removed from the group ${JSON.stringify(group.name)}: ${claimants.join(', ')} says so, without a proof`
  const hint = `bring an admin online; if it is true, that admin can run: myelin group invite ${group.id} ${self}`
  return [{ check: 'removed', state: 'warning', says, mend: hint }]
}

function adminLines({ id, name, members, charter }: Group): HealthLine[] {
  const admins = members.filter(({ agent }) => charter.admins.includes(agent))
  const [group, elect] = [`the group ${JSON.stringify(name)}`, `myelin group elect ${id} AGENT`]
  if (admins.length === 0) {
    const says = `${group} has no admin, so no member can be removed`
    return [{ check: 'admin', state: 'warning', says, mend: `let most members run: ${elect}` }]
  }
  if (admins.length > 1 || members.length === 1) return []
  const says = `${group} has one admin, ${admins[0]?.agent}; it can add another with "myelin group promote ${id} AGENT", and if it is lost, most members have to run "${elect}"`
  return [{ check: 'admin', state: 'ok', says }]
}

function renewalLines(group: Group): HealthLine[] {
  const { generations, epochs } = group[internals]
  const count = generations.members.size - epochs.agents.size
  if (count <= 0) return []
  const says = `the group ${JSON.stringify(group.name)} was renewed, and ${count} of its members still get their messages with the old keys; they move when they reach its admin`
  return [{ check: 'renewal', state: 'ok', says, figures: { members_not_moved: count } }]
}

function splitLines({ id, name, rivals }: Group): HealthLine[] {
  if (rivals.length === 0) return []
  const says = `the group ${JSON.stringify(name)} may have split: ${rivals.join(', ')} was removed here, and has gone on as an admin`
  const mend = `compare "myelin group members ${id}" at all members; those of one side run "myelin group forget ${id}", and an admin of the other invites them`
  return [{ check: 'split', state: 'warning', says, mend }]
}

function deadLines(group: Group): HealthLine[] {
  const { deadLetters, deadLettersDropped } = group[internals].inbox
  if (deadLetters === 0) return []
  const dropped = deadLettersDropped > 0 ? `; the limit has deleted ${deadLettersDropped} more` : ''
  const says = `the group ${JSON.stringify(group.name)} has ${deadLetters} dead letters${dropped}`
  const hint = 'read them with the option deadLetters of group.inbox'
  return [{ check: 'dead-letters', state: 'warning', says, mend: hint }]
}

function gapLines({ name, gaps }: Group, nowMs: number): HealthLine[] {
  // What a policy refuses is no trouble.
  const { length } = gaps.filter((gap) => gap.reason !== 'refused' && nowMs - gap.atMs < gapShownMs)
  if (length === 0) return []
  const says = `the group ${JSON.stringify(name)} has not delivered ${length} message${length === 1 ? '' : 's'} in the last day`
  const mend = 'find them under "gaps" in "myelin group list --json", and have them sent again'
  return [{ check: 'gaps', state: 'warning', says, mend }]
}

function stepLine({ id, name, members, outOfStep, unread }: Group, self: AgentId): HealthLine {
  const group = `the group ${JSON.stringify(name)}`
  const figures = { members_out_of_step: outOfStep.length, unread_messages: unread }
  const line = { check: 'step', figures }
  if (outOfStep.length === 0) {
    const says = `${group} has ${members.length} member${members.length === 1 ? '' : 's'}`
    return { ...line, state: 'ok', says }
  }
  return {
    ...line,
    state: 'warning',
    says: `${group} cannot read ${outOfStep.join(', ')}, because a change of keys is missing here`,
    mend: `bring that member and an admin online; if it lasts, run "myelin group forget ${id}", and let a member run "myelin group invite ${id} ${self}"`,
  }
}
