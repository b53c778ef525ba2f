/**
 * Groups of agents with Messaging Layer Security (RFC 9420): end-to-end encrypted, without a
 * moderator, and post-quantum by default.
 */

export type { Charter, CreateGroupOptions } from './epochs/charter.ts'
export { type CommitClaim, type CommitOrder, deterministicOrder } from './epochs/commit-order.ts'
export { GroupError } from './errors.ts'
export { Group } from './group.ts'
export { Groups } from './groups.ts'
export type { GroupsFault } from './groups-event.ts'
export { decodeAlert } from './messages/alert.ts'
export type { GroupParts } from './ports.ts'
export { memoryGroupStore } from './storage/memory-store.ts'
export { sealedGroupStore } from './storage/sealed-store.ts'
export { cipherSuite } from './suite/cipher-suite.ts'
export {
  countVotes,
  decodeTally,
  encodeBallot,
  type Outcome,
  type Proposal,
  type Tally,
} from './votes/ballot.ts'
