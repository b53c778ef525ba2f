// What a machine knows of its owner's team. The machines of one owner merge it: of two decisions on
// the same owner or machine the later one holds, and of two at the same time the refusal. Pure.

import type { AgentId } from '@myelin/identity'
import { colleaguesMax, machinesOfOwnerMax, removedMachinesMax } from '../../limits.ts'
import type { TeamColleague } from '../../machine-team.ts'
import type { MachineNote } from './machine-note.ts'

export interface Decision {
  readonly about: 'owner' | 'machine'
  readonly id: AgentId
  /** What it was called then. */
  readonly name: string
  readonly isAccepted: boolean
  readonly atMs: number
}

export interface KeptNote extends MachineNote {
  /** The machine that has passed it on. */
  readonly broughtBy: AgentId
}

export interface KeptInvitation {
  /** It counts as a decision of this time, so it does not undo a later refusal. */
  readonly atMs: number
  readonly expiresMs: number
  /** Strangers that were refused on this machine after it was made. */
  readonly refused?: readonly AgentId[]
  readonly used?: { readonly host: AgentId; readonly owner: AgentId }
}

export class TeamState {
  /** The name that the owner has chosen. */
  name: { readonly text: string; readonly atMs: number } | undefined
  /** Owners that were accepted until this time may have been refused after the backup. */
  restoredMs = 0
  readonly decisions = {
    owner: new Map<AgentId, Decision>(),
    machine: new Map<AgentId, Decision>(),
  }
  readonly notes = new Map<AgentId, KeptNote>()
  /** The owners of machines that are trusted or blocked here, and whose notes newer ones have pushed out. */
  unnoted: ReadonlyMap<AgentId, AgentId> = new Map()
  /** Removed machines whose memberships and shares may not have ended here yet. */
  readonly unfinished = new Set<AgentId>()
  readonly invitations = new Map<string, KeptInvitation>()

  get allDecisions(): Decision[] {
    return [...this.decisions.owner.values(), ...this.decisions.machine.values()]
  }

  /** A time after all that is known, even if the clock is behind. */
  nextMs(nowMs: number): number {
    const known = [...this.allDecisions, ...this.invitations.values(), this.name ?? { atMs: 0 }]
    return Math.max(Math.floor(nowMs), this.restoredMs + 1, ...known.map(({ atMs }) => atMs + 1))
  }

  /** Undefined for an owner whom no invitation has brought. */
  standingOf(owner: AgentId): TeamColleague['standing'] | undefined {
    const decision = this.decisions.owner.get(owner)
    if (decision === undefined) return undefined
    if (!decision.isAccepted) return 'refused'
    return decision.atMs > this.restoredMs ? 'accepted' : 'doubted'
  }

  isRemoved(host: AgentId): boolean {
    return this.decisions.machine.get(host)?.isAccepted === false
  }

  /** Whether this is a machine of an accepted colleague that has not been removed. */
  isWelcome({ host, owner }: Pick<MachineNote, 'host' | 'owner'>): boolean {
    return this.standingOf(owner) === 'accepted' && !this.isRemoved(host)
  }

  /** Whether an invitation is younger than every refusal of a machine and of its owner. */
  outranks({ atMs, refused }: KeptInvitation, host: AgentId, owner: AgentId | undefined): boolean {
    if (owner !== undefined && refused?.includes(owner)) return false
    const made = [this.decisions.machine.get(host), owner && this.decisions.owner.get(owner)]
    return made.every((one) => one === undefined || one.isAccepted || one.atMs < atMs)
  }

  notesOf(owner: AgentId): KeptNote[] {
    return [...this.notes.values()].filter((note) => note.owner === owner)
  }

  /** Returns false if there is no room for it. */
  decide(decision: Decision): boolean {
    const { about, id, atMs, isAccepted } = decision
    const made = this.decisions[about]
    const before = made.get(id)
    if (
      before === undefined &&
      made.size >= (about === 'owner' ? colleaguesMax : removedMachinesMax)
    )
      return false
    if (before === undefined || atMs > before.atMs || (atMs === before.atMs && !isAccepted))
      made.set(id, decision)
    return true
  }

  /** A stranger is no part of the team, so only the invitations that it may have remember this. */
  decideStranger(owner: AgentId, isAccepted: boolean): void {
    for (const [id, { refused: before = [], ...invitation }] of this.invitations) {
      const refused = [...before.filter((one) => one !== owner), ...(isAccepted ? [] : [owner])]
      this.invitations.set(id, { ...invitation, ...(refused.length > 0 && { refused }) })
    }
  }

  rename(name: NonNullable<TeamState['name']>): void {
    const { text = '', atMs = -1 } = this.name ?? {}
    if (name.atMs > atMs || (name.atMs === atMs && name.text > text)) this.name = name
  }

  /** Of each owner, the machines that have spoken last are kept. */
  note(note: KeptNote): void {
    const before = this.notes.get(note.host)
    // A machine knows best whose it is, even if its clock has gone back.
    const hasMoved = note.broughtBy === note.host && before?.owner !== note.owner
    if (before !== undefined && before.atMs >= note.atMs && !hasMoved) return
    this.notes.set(note.host, note)
    const all = this.notesOf(note.owner).sort(
      (a, b) => b.atMs - a.atMs || (a.host < b.host ? -1 : 1),
    )
    for (const { host } of all.slice(machinesOfOwnerMax)) this.notes.delete(host)
  }

  copy(): TeamState {
    const { name, restoredMs, unnoted } = this
    const copy = Object.assign(new TeamState(), { name, restoredMs, unnoted })
    for (const one of this.allDecisions) copy.decisions[one.about].set(one.id, one)
    for (const host of this.unfinished) copy.unfinished.add(host)
    for (const [host, note] of this.notes) copy.notes.set(host, note)
    for (const [id, invitation] of this.invitations) copy.invitations.set(id, invitation)
    return copy
  }
}
