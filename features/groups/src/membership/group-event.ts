// The events of a group, and what can be wrong with received frames.

import type { AgentId } from '@myelin/identity'
import type { GroupGap } from '../delivery/gaps.ts'
import type { JoinFault } from '../joining/joining.ts'
import type { EpochFault } from './epochs.ts'
import type { StateFault } from './state-judgement.ts'

/** Why a received frame was not accepted. */
export type GroupFault =
  | EpochFault
  | JoinFault
  | 'group_letter_malformed'
  | 'group_letter_known'
  | 'group_letter_forbidden'
  | 'group_departure_invalid'
  | 'group_frame_kind'
  | 'group_not_a_member'
  | StateFault
  | WelcomeFault

/** Why a further Welcome to a group was not accepted. */
export type WelcomeFault =
  | 'group_welcome_known'
  /** It changes more than its sender may. */
  | 'group_welcome_unproved'

/** What happens in a group. */
export type GroupEvent =
  | {
      readonly kind: 'epoch'
      readonly epoch: bigint
      readonly by: AgentId
      readonly added: readonly AgentId[]
      readonly removed: readonly AgentId[]
      /** The number of epochs that a better commit has undone. */
      readonly undone: number
    }
  /** This agent is not a member any more. */
  | { readonly kind: 'left'; readonly by: AgentId }
  /** This agent has moved to a group that renews this one. `successor` is its id. */
  | { readonly kind: 'renewed'; readonly successor: string }
  /** This agent had lost the others and is back. */
  | { readonly kind: 'returned' }
  /** A removed admin has gone on with a branch of its own, which other members may follow. */
  | { readonly kind: 'split'; readonly by: AgentId }
  /** A message from or to this agent was not delivered. */
  | { readonly kind: 'gap'; readonly gap: GroupGap }
