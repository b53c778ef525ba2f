// What the person is told about the team: its members, its troubles, and what a removal leaves.

import type { HealthLine, RemainingParts } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { fingerprintOf, type TeamColleague, type TeamMember } from '../../machine-team.ts'
import { firstLine } from '../../plain-text.ts'
import type { MachineNote } from './machine-note.ts'
import type { TeamParts } from './team-parts.ts'
import { damagedFileName } from './team-registry.ts'

export function memberOf(id: AgentId, name: string): TeamMember {
  return { id, name, fingerprint: fingerprintOf(id) }
}

export function colleaguesOf({ agent, registry, ownership }: TeamParts): TeamColleague[] {
  const { state } = registry
  const decided = [...state.decisions.owner.values()].filter(({ id }) => id !== ownership.id)
  return decided.map(({ id, name, atMs }) => {
    const notes = state.notesOf(id).filter(({ host }) => !state.isRemoved(host))
    const [latest] = notes.toSorted((a, b) => b.atMs - a.atMs)
    return {
      ...memberOf(id, latest?.ownerName ?? firstLine(name)),
      standing: state.standingOf(id) ?? 'refused',
      sinceMs: atMs,
      machines: notes.map(({ host, machine }) => ({
        agent: host,
        name: machine,
        isConnected: agent.isConnected(host),
      })),
    }
  })
}

export function teamLines(
  colleagues: readonly TeamColleague[],
  facts: { readonly wasDamaged: boolean; troubleOf(host: AgentId): string | undefined },
): HealthLine[] {
  const lines: HealthLine[] = []
  const warn = (says: string, mend: string) =>
    lines.push({ check: 'team', state: 'warning', says, mend })
  if (facts.wasDamaged && colleagues.length === 0)
    warn(
      `the list of colleagues was damaged, and is kept as ${damagedFileName}`,
      'start another machine of yours, which has the list, or invite them again: myelin connect --invite',
    )
  for (const { name, fingerprint, standing, machines } of colleagues) {
    if (standing === 'doubted')
      warn(
        `${name} (${fingerprint}) may have been removed after the backup, and is not let in`,
        'accept or refuse this owner in: myelin dashboard',
      )
    for (const machine of standing === 'accepted' ? machines : []) {
      const trouble = facts.troubleOf(machine.agent)
      if (trouble !== undefined)
        warn(
          `the machine ${machine.name} of ${name} takes no part: ${trouble}`,
          'ask for a new invitation, or see your colleagues with: myelin team list',
        )
    }
  }
  return lines
}

/** `note` is of the machine that was removed. */
export function removalParts(
  { owner, ownerName }: MachineNote,
  team: {
    readonly isOfColleague: boolean
    readonly colleagues: readonly TeamColleague[]
    /** The other machines of this owner. */
    readonly machines: readonly { readonly name: string; readonly isTold: boolean }[]
  },
): Required<Omit<RemainingParts, 'unchecked'>> {
  const { isOfColleague, colleagues, machines } = team
  const accepted = colleagues.filter(({ standing }) => standing === 'accepted')
  if (!isOfColleague) {
    const note = `it has your mesh key, so your colleagues take it for yours; if it is in other hands, make a new key, invite them again, and have them run: myelin team remove ${fingerprintOf(owner)}`
    return { ended: [], remaining: accepted.length === 0 ? [] : [{ kind: 'team', note }] }
  }
  const untold = machines.filter(({ isTold }) => !isTold)
  const isOwnerIn = accepted.some(({ id }) => id === owner)
  const ownerPart = {
    kind: 'team',
    name: ownerName,
    command: `myelin team remove ${fingerprintOf(owner)}`,
    note: 'its owner is still your colleague, and can add other machines',
  }
  const told = machines.filter(({ isTold }) => isTold).map(({ name }) => name)
  return {
    ended: told.length === 0 ? [] : [{ kind: 'team', note: `also removed at ${told.join(', ')}` }],
    remaining: [
      ...(isOwnerIn ? [ownerPart] : []),
      ...untold.map(({ name }) => ({
        kind: 'team',
        name,
        note: 'this machine of yours learns of the removal when it next meets one that knows',
      })),
    ],
  }
}
