/** The disk of a replica, for clusters and registers of claims. */
export { readBatchFile } from './batch-file.ts'
export { type ClusterKind, keepKind, readKind, type Tolerance } from './cluster-kind.ts'
export { findReplicaDamage, ReplicaFiles, restoreReplica } from './replica-files.ts'
export { ReplicaSeat } from './replica-seat.ts'
