/** The types of `agent.cluster`. */

export type { LockOptions } from './cluster-options.ts'
export type { ClusterStatus } from './cluster-status.ts'
export type { ClusterChange } from './watch/change-feed.ts'
