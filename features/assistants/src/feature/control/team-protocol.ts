// The control protocol for the owner's team. The calls are those of `MachineTeam`.

import { count, optional, text } from '@myelin/base/check'
import { type MethodDeclarations, type MethodsOf, objectOf } from '@myelin/feature/methods'
import type { TeamInvitation, TeamList, TeamMember } from '../../machine-team.ts'

export const teamMethods = {
  'team-list': {
    describes: 'Lists the machines of the team, and the open invitations.',
    params: {},
    result: objectOf<TeamList>(),
  },
  'team-rename': {
    describes: 'Renames this machine.',
    params: { name: text(1024) },
  },
  'team-invite': {
    describes: 'Creates a token with which another machine joins the team.',
    params: { lifetimeMs: optional(count) },
    result: objectOf<TeamInvitation>(),
  },
  'team-withdraw': {
    describes: 'Withdraws an invitation to the team.',
    params: { id: text(1024) },
  },
  'team-join': {
    describes: 'Joins a team with its token.',
    params: { token: text(131_072) },
    result: objectOf<TeamMember>(),
  },
} as const satisfies MethodDeclarations

export type TeamMethods = MethodsOf<typeof teamMethods>
