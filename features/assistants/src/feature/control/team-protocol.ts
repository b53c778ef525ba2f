// The control protocol for the owner's team. The calls are those of `MachineTeam`.

import { checks, type Schema } from '@myelin/wire'
import type { TeamInvitation, TeamList, TeamMember } from '../../machine-team.ts'

export interface TeamMethods {
  'team-list': { params: Record<string, never>; result: TeamList }
  'team-rename': { params: { readonly name: string }; result: Record<string, never> }
  'team-invite': { params: { readonly lifetimeMs?: number }; result: TeamInvitation }
  'team-withdraw': { params: { readonly id: string }; result: Record<string, never> }
  'team-join': { params: { readonly token: string }; result: TeamMember }
}

const { count, optional, text } = checks

export const teamSchemas: {
  readonly [Method in keyof TeamMethods]: Schema<TeamMethods[Method]['params']>
} = {
  'team-list': {},
  'team-rename': { name: text(1024) },
  'team-invite': { lifetimeMs: optional(count) },
  'team-withdraw': { id: text(1024) },
  'team-join': { token: text(131_072) },
}
