// What `agent.cluster` needs of the place where a cluster keeps its values, locks and decisions:
// the disks of its members, or a store that others run.

import type {
  GrantList,
  MemberChange,
  SavedReplica,
  StoredDecision,
  StoredValue,
  StoreRequest,
  StoreResult,
} from '@myelin/consensus'
import type { ClusterKind } from '@myelin/engines/replicas'
import type { HealthLine } from '@myelin/feature'
import type { ClusterStatus, CoreStatus } from './cluster-status.ts'
import type { RollAnswer } from './roll-frames.ts'
import type { OpenFeed } from './watch/change-feed.ts'

/** What a member has that keeps a copy itself. */
export interface OwnCopy {
  readonly kind: ClusterKind
  readonly last: CoreStatus['last']
  /** Resolves if there is a quorum. */
  read(): Promise<void>
  askAll(): Promise<ReadonlyMap<string, RollAnswer>>
  /** Tells those that ask that this agent is about to recover the cluster. */
  setHeir(isHeir: boolean): void
  /** What a new cluster of this agent alone begins with. Call it when the store is closed. */
  recovered(): Promise<SavedReplica>
}

export interface ClusterStore extends OpenFeed, AsyncDisposable {
  /** The protocol by which its decisions are made. */
  readonly level: 'raft' | 'pbft'
  readonly decisions: ReadonlyMap<string, StoredDecision>
  /** A store has one of these two. */
  readonly copy?: OwnCopy
  readonly outside?: { readonly kind: ClusterKind; revision(): number }
  health(): readonly HealthLine[]
  status(): Promise<ClusterStatus>
  voters(): Promise<readonly string[]>
  get(key: string, isLocal: boolean): Promise<StoredValue | undefined>
  list(prefix: string): Promise<readonly string[]>
  /** Reads after all that was agreed before the call. The list goes on changing. */
  readonly grants?: (name: string) => Promise<GrantList | undefined>
  /** The fences of the locks with a prefix, as far as this agent has seen them. */
  fences(prefix: string): ReadonlyMap<string, number>
  do(request: StoreRequest): Promise<StoreResult>
  /** Resolves when a lock can be asked for without delay, with the time that it can have at most. */
  prepareLock?(ttlMs: number): Promise<number>
  changeMembers(changes: readonly MemberChange[]): Promise<unknown>
  /** Resolves when the member leads. */
  transfer(to: string): Promise<void>
}
