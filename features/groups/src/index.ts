/**
 * Groups of agents with Messaging Layer Security (RFC 9420): end-to-end encrypted, without a
 * moderator, and post-quantum by default.
 */

export type { Charter, CreateGroupOptions } from './epochs/charter.ts'
export { type CommitClaim, type CommitOrder, deterministicOrder } from './epochs/commit-order.ts'
export { GroupError, type GroupErrorCode } from './errors.ts'
export { Group } from './group.ts'
export { agentSuites, defaultSuite } from './group-shelf.ts'
export { Groups } from './groups.ts'
export type { GroupsEvent, GroupsFault } from './groups-event.ts'
export type { Invitation } from './joining/invitation.ts'
export type { InviteOptions } from './joining/invitation-book.ts'
export type { GroupIdentity, GroupMember } from './member.ts'
export type { GroupEvent, GroupFault } from './membership/group-event.ts'
export {
  type Alert,
  type AlertLevel,
  alertLevels,
  alertType,
  decodeAlert,
} from './messages/alert.ts'
export type { GroupMessage, TakenGroupMessage } from './messages/inbox.ts'
export type { GroupParts, GroupPost, GroupStore } from './ports.ts'
export type { Election } from './renewal/election.ts'
export { memoryGroupStore } from './storage/memory-store.ts'
export { sealedGroupStore } from './storage/sealed-store.ts'
export { cipherSuite, type SuiteParts, type SuiteSigner } from './suite/cipher-suite.ts'
export {
  type BallotFault,
  countVotes,
  decodeTally,
  encodeBallot,
  type Outcome,
  type Proposal,
  type Tally,
  type Vote,
} from './votes/ballot.ts'
export type { Ballot, BallotEvent, Ballots, ProposeOptions } from './votes/ballots.ts'
