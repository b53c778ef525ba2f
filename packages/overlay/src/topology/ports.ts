// Which members keep sessions with each other.

import type { AgentId } from '@myelin/identity'
import type { Position } from '../position.ts'

/**
 * The shapes of topologies. `mesh`: all members are linked, in large swarms only some at doubling
 * distances. `ring`: each member is linked to the next and the previous. `star`: all are linked to
 * one. `hierarchical`: a tree that follows the names, or has four children at each node. `hybrid`:
 * clusters that are meshes, whose first two members form a mesh between the clusters. `geographic`:
 * each is linked to those around it.
 */
export const topologyShapes = [
  'mesh',
  'star',
  'ring',
  'hierarchical',
  'hybrid',
  'geographic',
] as const
/** One of `topologyShapes`. */
export type TopologyShape = (typeof topologyShapes)[number]

/** What topologies need to know about a member. */
export interface Site {
  readonly agent: AgentId
  /** `org/cluster/agent` puts the member into its cluster. Other names have no effect. */
  readonly name: string
  /** Where the agent is on the globe, if it says so. */
  readonly position?: Position | undefined
  /** Whether the agent cannot be called, so that it is placed at the edge. */
  readonly isHidden?: boolean
}

/**
 * For each site the sites that it is linked to, by their index. Links are mutual, and no site is
 * linked to itself.
 */
export type Graph = readonly (readonly number[])[]
