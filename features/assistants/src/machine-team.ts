// The colleagues of the person who owns a machine (docs/guides/coding-agents-in-a-team.md).

import type { AgentId } from '@myelin/identity'

/** An owner of machines. */
export interface TeamMember {
  /** The key of the owner. It names the owner in `MachineOwner.decide`. */
  readonly id: AgentId
  /** Owners choose their own names, so only the fingerprint proves who it is. */
  readonly name: string
  readonly fingerprint: string
}

export interface TeamMachine {
  readonly agent: AgentId
  readonly name: string
  readonly isConnected: boolean
}

export interface TeamColleague extends TeamMember {
  /** `doubted`: it was accepted before this machine was restored, and needs a new decision. */
  readonly standing: 'accepted' | 'refused' | 'doubted'
  readonly sinceMs: number
  readonly machines: readonly TeamMachine[]
}

export interface TeamList {
  readonly own: TeamMember
  /** Your other machines. `isTold` is false while one may lack a decision that was made here. */
  readonly machines: readonly (TeamMachine & { readonly isTold: boolean })[]
  readonly colleagues: readonly TeamColleague[]
  /** Those that have not expired. `usedBy` is the owner who has joined with one. */
  readonly invitations: readonly {
    readonly id: string
    readonly expiresMs: number
    readonly usedBy?: AgentId
  }[]
}

export interface TeamInvitation {
  /** A secret. */
  readonly token: string
  /** Names it in `TeamList`. */
  readonly id: string
  readonly expiresMs: number
  /** Where the colleague's machine will call this one. */
  readonly addresses: readonly string[]
}

/** Its methods throw `ASSISTANT_TEAM`. */
export interface MachineTeam {
  /** First passes on what your connected machines have not been told yet. */
  list(): Promise<TeamList>
  /** Chooses the name under which others see you, on all your machines. */
  rename(name: string): Promise<void>
  /** Makes an invitation for one colleague. It is valid for a day by default. */
  invite(options?: { readonly lifetimeMs?: number | undefined }): Promise<TeamInvitation>
  /** Makes an unused invitation of this machine invalid, by its id or the short form of that. */
  withdraw(id: string): Promise<void>
  /** Uses an invitation. Both owners have accepted each other when it resolves with the one who invited. */
  join(token: string, options?: { readonly signal?: AbortSignal | undefined }): Promise<TeamMember>
}

/** 117 bits of an owner's key, in five groups. Letters show the last two. */
export function fingerprintOf(owner: AgentId): string {
  return owner.slice(-20).replace(/.{4}(?!$)/g, '$&-')
}

/** The id of an invitation as people see it, which is also that of its join token. */
export function shortIdOf(invitation: string): string {
  return invitation.slice(0, 16)
}
