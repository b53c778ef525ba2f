// The events of an agent's groups, and what can be wrong with received frames.

import type { AgentId } from '@myelin/identity'
import type { Group } from './group.ts'
import type { Invitation } from './joining/invitation.ts'
import type { GroupFault } from './membership/group-event.ts'
import type { FrameFault } from './messages/frame.ts'

/** Why a received frame was not accepted. */
export type GroupsFault =
  | FrameFault
  | GroupFault
  | 'group_unknown'
  | 'group_invitation_malformed'
  | 'group_invitation_expired'
  | 'group_invitation_unknown'
  | 'group_invitations_full'
  | 'group_keys_foreign'
  | 'group_keys_expired'
  | 'group_newcomer_refused'
  | 'group_suite_unknown'
/** What happens in the groups of an agent. */
export type GroupsEvent =
  | { readonly kind: 'invited'; readonly invitation: Invitation }
  | { readonly kind: 'refused'; readonly group: string; readonly by: AgentId }
  | { readonly kind: 'withdrawn'; readonly group: string; readonly by: AgentId }
  | { readonly kind: 'joined'; readonly group: Group }
