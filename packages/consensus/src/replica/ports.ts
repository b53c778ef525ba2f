// What a replica needs: a disk, a network and a state machine.

import type { NodeId } from '../raft/membership.ts'
import type { Entry, HardState, Message, SnapshotMark } from '../raft/messages.ts'

/** A snapshot with its content. */
export interface Snapshot {
  readonly mark: SnapshotMark
  readonly data: Uint8Array
}

export interface SavedReplica {
  readonly hardState: HardState
  readonly snapshot: Snapshot
  readonly entries: readonly Entry[]
}

export interface Saving {
  readonly hardState?: HardState | undefined
  /** They replace entries with the same or a later index. */
  readonly entries: readonly Entry[]
  /** Replaces everything before it. */
  readonly snapshot?: Snapshot | undefined
}

export interface ReplicaStorage {
  /** Undefined for a new replica. */
  load(): Promise<SavedReplica | undefined>
  /**
   * Resolves when it is on the disk for good, in the order of the calls. If it rejects, the replica
   * stops: what the disk holds is unknown then.
   */
  save(saving: Saving): Promise<void>
  close(): Promise<void>
}

export interface ReplicaTransport {
  /** Messages may get lost, but not changed. `snapshot` goes with a message of that kind. */
  send(message: Message, snapshot: Uint8Array | undefined): void
}

/** What the network knows about far or slow links. With it, default limits count the time without progress. */
export interface MemberLinks {
  /** How long the link may stand still, in ms. It is 0 in a local network, and undefined without a connection. */
  outageMs(member: NodeId): number | undefined
  /** Whether entries or a snapshot are on their way to or from the member, and take long. */
  isTransferring(member: NodeId): boolean
  /** Whether any data, also of others, may hold up heartbeats on the link. Raft asks once in a tick. */
  isLoaded?(member: NodeId): boolean
}

/** What a PBFT cluster has proved about a command. It is the same on all members. */
export interface CommandOrigin {
  /** The member or client that has signed it. */
  readonly author: NodeId
  readonly members: readonly NodeId[]
  /** How many of them may lie. */
  readonly liarsMax: number
  /** The latest version of the state machine that all members have, except as many as may lie. */
  readonly version: number
  /** The latest version that every member has shown. The default is 1. */
  readonly lowestVersion?: number
}

/** What a member of a Raft cluster knows about a command before it is in the log. */
export interface CommandSender {
  /** The member that has sent it here. */
  readonly author: NodeId
  /** With the learners. */
  readonly members: readonly NodeId[]
  readonly voters: readonly NodeId[]
  /** This member leads, so the command enters the log next. Others may lag behind. */
  readonly isForLog?: boolean
}

/** A scratch copy of a state machine, with which the leader of Raft looks to the end of its log. */
export interface Lookahead {
  apply(command: Uint8Array, index: number): void
  /** Returns what enters the log in place of a command, behind all that was applied to this copy. */
  resolve(command: Uint8Array): Uint8Array
}

/** What all replicas have a copy of. It must depend on nothing but the commands and their origins. */
export interface StateMachine {
  /** The latest rules that it knows, from 1 to 31. PBFT tells the other members. The default is 1. */
  readonly version?: number
  /** Returns the result for the proposer. A refusal is a result, too. Raft gives no `origin`. */
  apply(command: Uint8Array, index: number, origin?: CommandOrigin): Uint8Array
  snapshot(): Uint8Array
  /**
   * Makes the same bytes in short steps, between which Raft goes on and applies commands. They hold
   * the state at the first step.
   */
  snapshotSteps?(): Generator<void, Uint8Array>
  restore(snapshot: Uint8Array): void
  /**
   * Raft asks this before a command enters the log, and takes what it returns in its place.
   * Undefined keeps the command out. It may depend on this member, and must change nothing.
   */
  screen?(command: Uint8Array, sender: CommandSender): Uint8Array | undefined
  /** Whether the leader of Raft has to resolve a command with `lookahead` before it enters the log. */
  needsLookahead?(command: Uint8Array): boolean
  lookahead?(): Lookahead
  /**
   * PBFT asks this before it helps to order a command, as long as its cluster has an earlier
   * version, whose rules may let through what this one refuses. It must not depend on the state.
   */
  admits?(command: Uint8Array, origin: CommandOrigin): boolean
  /** Whether `restore` would take a snapshot. Raft asks this before it saves one of another member. */
  isSnapshot?(snapshot: Uint8Array): boolean
}
