// What a Raft replica is opened with, and what it tells about itself.

import type { Clock, Logger, Random } from '@myelin/base'
import type { Membership, NodeId } from '../raft/membership.ts'
import type { RaftOptions } from '../raft/options.ts'
import type { Role } from '../raft/raft-node.ts'
import type { MemberLinks, ReplicaStorage, ReplicaTransport, StateMachine } from './ports.ts'

export interface ReplicaParts {
  readonly id: NodeId
  /** The voters of a new cluster. Empty for a node that is added to an existing one. */
  readonly members: readonly NodeId[]
  readonly storage: ReplicaStorage
  readonly transport: ReplicaTransport
  readonly machine: StateMachine
  readonly links?: MemberLinks | undefined
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly options?: ReplicaOptions
  /** The leader asks this before a change of members enters the log, and drops it otherwise. */
  readonly mayBecome?: ((members: Membership) => boolean) | undefined
}

export interface ReplicaOptions extends Partial<RaftOptions> {
  /** The length of a tick. A leader sends a heartbeat with each. */
  readonly tickMs?: number
  /** How long a proposal or read is tried if nothing is decided. */
  readonly timeoutMs?: number
}

export interface ReplicaStatus {
  readonly role: Role
  readonly term: number
  readonly leader: NodeId | undefined
  readonly members: Membership
  readonly committed: number
  readonly applied: number
  /** It has lost its log, and does not vote until it has caught up. */
  readonly isRecovering: boolean
  /** How many entries each member is known to have. Only a leader knows. */
  readonly matches: ReadonlyMap<NodeId, number>
}
