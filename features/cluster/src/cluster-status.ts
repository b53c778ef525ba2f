// What a member knows of its cluster.

import type { ReplicaStatus } from '@myelin/consensus'
import type { Tolerance } from '@myelin/engines/replicas'

export interface ClusterStatus extends ReplicaStatus {
  /**
   * Tells the cluster from every other one, and is the same at all members. A cluster of several founders
   * has it from its first decision on.
   */
  readonly id?: string
  readonly tolerates: Tolerance
  /** Where the cluster keeps everything, if that is a store that others run. */
  readonly at?: string
  /**
   * Only in a cluster that tolerates lies. While it is false, too few members have shown a version
   * of Myelin that checks who sends a vote or a lock, and one that lies can forge them.
   */
  readonly checksAuthors?: boolean
  /** Members that this agent, or its leader, has not heard for some seconds. */
  readonly unreachable?: readonly string[]
  /** Members that say that they are in another cluster. They count as unreachable. */
  readonly foreign?: readonly string[]
  /** Members that have contradicted themselves. */
  readonly liars?: readonly string[]
  /** The cluster has removed this agent. */
  readonly isRemoved?: boolean
  /** The member that has recovered the cluster as a new one, which ended this one. */
  readonly supersededBy?: string
}

export interface CoreStatus extends ReplicaStatus {
  readonly tolerates: Tolerance
  readonly liars: readonly string[]
  /** The end of the log. */
  readonly last: { readonly term: number; readonly index: number }
  /** Why the replica has stopped. */
  readonly failure: string | undefined
}
