/** The types of `agent.cluster`. */

export type { Tolerance } from '@myelin/engines/replicas'
export type {
  CatchUp,
  ConsensusLevel,
  DecideOptions,
  Decision,
  Departure,
  ForceOptions,
  Judge,
  LockOptions,
  Recovery,
} from './cluster-options.ts'
export type { ClusterStatus } from './cluster-status.ts'
export type { ClusterLock, ClusterWriteOptions } from './locks/cluster-lock.ts'
export type { ChangesOptions, ClusterChange } from './watch/change-feed.ts'
