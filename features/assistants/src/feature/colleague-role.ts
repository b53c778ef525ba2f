// The role of a colleague's machines. The default policy lets it use what assistants need, and nothing else.

import type { TrustEntry } from '@myelin/identity'

export const colleagueRole = 'assistants-only'

/** Whether an invitation is the only reason for this trust. Other entries are the operator's, and stay as they are. */
export function isByInvitation(entry: TrustEntry | undefined): boolean {
  return entry?.source === 'token' && entry.roles.length === 1 && entry.roles[0] === colleagueRole
}
