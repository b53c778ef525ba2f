/**
 * Agreement between agents: Raft for nodes that crash, PBFT for nodes that lie.
 *
 * ```ts
 * import { membershipOf, RaftNode } from '@myelin/consensus'
 *
 * const snapshot = { term: 1, index: 1, members: membershipOf(['a']) }
 * const hardState = { term: 1, vote: undefined, commit: 1 }
 * const node = new RaftNode({
 *   id: 'a',
 *   saved: { hardState, snapshot, entries: [] },
 *   // Real clusters need a random source here, so that two nodes seldom call for elections at once.
 *   random: () => 0.5,
 * })
 * node.campaign()
 * while (node.hasReady) {
 *   const ready = node.ready()
 *   node.saved(ready)
 *   for (const { index } of ready.committed) node.applied(index)
 * }
 * console.log(node.role) // prints: leader
 * ```
 */
export { decodeDagMessage, decodeDagRecord, encodeDagMessage } from './dag/codec.ts'
export { DagNode } from './dag/dag-node.ts'
export {
  type Budget,
  decodeBudget,
  decodeOwner,
  encodeBudget,
  encodeOwner,
  type HoldingKind,
  isHoldingAllowed,
  keyOf,
  readKey,
} from './dag/holdings.ts'
export type { DagEvidence, DagMessage, DagRecord, Decided, Vertex } from './dag/messages.ts'
export type { DagOptions } from './dag/options.ts'
export type { DagReady } from './dag/output.ts'
export { type ClaimOptions, DagReplica } from './dag/replica.ts'
export { isDecidedBy, isVertexBy } from './dag/signer.ts'
export { ConsensusError } from './errors.ts'
export {
  largeProposalBytes,
  proposalGroupBytesMax,
  slowLinkBytesPerMs,
  snapshotBytesMax,
  termMsMax,
} from './limits.ts'
export {
  decodePbftMessage,
  decodePbftRecord,
  encodePbftMessage,
  encodePbftRecord,
} from './pbft/codec.ts'
export type {
  Batch,
  Certificate,
  Evidence,
  PbftMessage,
  PbftRecord,
  ViewChange,
  Vote,
} from './pbft/messages.ts'
export type { PbftOptions } from './pbft/options.ts'
export type { Execution, PbftReady } from './pbft/output.ts'
export { PbftNode } from './pbft/pbft-node.ts'
export { faultyMax, quorumOf } from './pbft/quorum.ts'
export { PbftReplica } from './pbft/replica.ts'
export { type PbftKeys, PbftSigner } from './pbft/signer.ts'
export {
  decodeMessage,
  encodeMessage,
  readEntry,
  readHardState,
  readSnapshotMark,
  writeEntry,
  writeHardState,
  writeSnapshotMark,
} from './raft/codec.ts'
export {
  type ChangeFault,
  changeMembership,
  changeSimply,
  enterJoint,
  leaveJoint,
  type MemberChange,
  type MembersChange,
  type Membership,
  membershipOf,
  type NodeId,
  nodesOf,
  noMembers,
} from './raft/membership.ts'
export type {
  Entry,
  EntryContent,
  HardState,
  LogPlace,
  Message,
  ReadState,
  SnapshotMark,
} from './raft/messages.ts'
export { isAtLeast } from './raft/messages.ts'
export type { RaftOptions } from './raft/options.ts'
export type { Ready } from './raft/outbox.ts'
export type { Progress } from './raft/progress.ts'
export { committedIndex, voteOutcome } from './raft/quorum.ts'
export { RaftNode, type Role, type SavedState } from './raft/raft-node.ts'
export { lostReplica, restoredReplica } from './replica/lost-replica.ts'
export { memoryStorage } from './replica/memory-storage.ts'
export type {
  MemberLinks,
  ReplicaStorage,
  SavedReplica,
  Saving,
  Snapshot,
  StateMachine,
} from './replica/ports.ts'
export { Replica } from './replica/replica.ts'
export type { ReplicaStatus } from './replica/replica-parts.ts'
export {
  decodeResult,
  encodeCommand,
  type StoreCommand,
  type StoreRequest,
  type StoreResult,
} from './store/commands.ts'
export { CoordinationStore, type StoreEvent } from './store/coordination-store.ts'
export { castVote, countOut, countVotes, type StoredDecision } from './store/decision.ts'
export { type GrantChange, type GrantList, isGrantName } from './store/grant-lists.ts'
export {
  type GuardedWrite,
  type KeyChange,
  type KeyValue,
  type KeyValues,
  memoryValues,
} from './store/key-values.ts'
export { recoveredReplica, replayedStore } from './store/recovered-store.ts'
export { SharedStore } from './store/shared-store.ts'
export { StoreMember, type StoreMemberParts } from './store/store-member.ts'
export type { StoredValue } from './store/store-state.ts'
export { TimedStore } from './store/timed-store.ts'
export type { ValueChange, ValueReader } from './store/value-change.ts'
