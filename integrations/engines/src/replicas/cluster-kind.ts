// Which protocol a cluster uses, and who founded it. A replica needs that before it can read its log.

import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { utf8Encode } from '@myelin/base'
import { writeFileAtomic } from '@myelin/base/system'
import { NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'

/** What members may do without harm, as long as they are few. */
export type Tolerance = 'crashes' | 'lies'

export interface ClusterKind {
  readonly tolerates: Tolerance
  readonly members: readonly AgentId[]
  /** The agents that may add this one to their Raft cluster. Undefined lets every peer do so. */
  readonly from?: readonly AgentId[]
  /** The members in the latest snapshot of Raft, for the case that its files get damaged. */
  readonly lastMembers?: readonly string[]
  /** Members that were removed, and are told so when they come back. */
  readonly formerMembers?: readonly string[]
  /** In hex. It tells the cluster from others with the same members. */
  readonly lineage?: string
  /** In hex. A hash of how the cluster was founded, and what tells it from every other one. */
  readonly origin?: string
  readonly identity?: string
  /** Members that this agent has seen with that identity. Without it, they have begun anew. */
  readonly witnessed?: readonly string[]
  /** The cluster from which this one was recovered. */
  readonly replaces?: { readonly lineage: string; readonly members: readonly string[] }
  /** The member that has recovered this cluster as a new one. */
  readonly supersededBy?: string
  /** When this member was restored, unless it has to catch up with others first. Fences skip ahead by it. */
  readonly restoredMs?: number
  /** What the store at `at` says that it is. */
  readonly storeId?: string
  /** The address of a store that others run. It may contain a password. */
  readonly at?: string
  /** The name of the register whose claims this one has taken over. */
  readonly follows?: string
  /** The members to which this one has handed its register over. It votes no more. */
  readonly successors?: readonly AgentId[]
  /** Whether the members of a register sign with ML-DSA, too. */
  readonly isPostQuantum?: boolean
}

/** Returns what was written when the cluster began; undefined if there is none yet. */
export async function readKind(folder: string): Promise<ClusterKind | undefined> {
  const path = join(folder, 'cluster.json')
  try {
    return JSON.parse(await readFile(path, 'utf8')) as ClusterKind
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw new NodeError('NODE_CLUSTER', `${path} cannot be read; restore it`, { cause })
  }
}

export async function keepKind(folder: string, kind: ClusterKind): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 })
  await writeFileAtomic(join(folder, 'cluster.json'), utf8Encode(`${JSON.stringify(kind)}\n`))
}
