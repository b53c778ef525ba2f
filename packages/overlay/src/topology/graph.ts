// Computes a topology from a list of members. Members that know the same list compute the same
// graph. So when a member joins or leaves, the topology changes everywhere without any messages.

import { type AgentId, publicKeyOf } from '@myelin/identity'
import { placeOn, ringsFor } from '../membership/rings.ts'
import type { Position } from '../position.ts'
import { joinNearest } from './geography.ts'
import { meshWholeMax, treeChildren } from './limits.ts'
import { clusterOf } from './names.ts'
import type { Graph, Site, TopologyShape } from './ports.ts'

/** Options for a topology. */
export interface DrawOptions {
  /**
   * Preferred agents for the centre of a star, the top of a tree and the heads of clusters, by name
   * or id, with the best first.
   */
  readonly hubs?: readonly string[] | undefined
}

/** A site, by its index in the list. */
interface Place {
  readonly place: number
  readonly name: string
  readonly position?: Position | undefined
  readonly isHidden?: boolean
  readonly key: Uint8Array
}

type Join = (one: number, other: number) => void
type Draw = (places: readonly Place[], join: Join) => void

/**
 * Sorts sites in the same way for all members: preferred hubs first, then members that can be
 * called.
 */
export function inOrder(sites: readonly Site[], { hubs = [] }: DrawOptions = {}): readonly Site[] {
  const rank = ({ agent, name, isHidden = false }: Site) => {
    const place = hubs.findIndex((hub) => hub === agent || hub === name)
    return place === -1 ? hubs.length + Number(isHidden) : place
  }
  return sites.toSorted((a, b) => rank(a) - rank(b) || compare(a.agent, b.agent))
}

/** Computes the graph for sites in the order of `inOrder`. */
export function drawGraph(shape: TopologyShape, sites: readonly Site[]): Graph {
  const joined = sites.map(() => new Set<number>())
  const places = sites.map((site, place) => ({ ...site, place, key: publicKeyOf(site.agent) }))
  draws[shape](places, (one, other) => {
    if (one === other) return
    joined[one]?.add(other)
    joined[other]?.add(one)
  })
  return joined.map((others) => [...others].sort((a, b) => a - b))
}

const draws: Readonly<Record<TopologyShape, Draw>> = {
  mesh: drawMesh,
  ring: ({ length }, join) => {
    for (let i = 0; i < length; i += 1) join(i, (i + 1) % length)
  },
  star: ({ length }, join) => {
    for (let i = 1; i < length; i += 1) join(0, i)
  },
  hierarchical: drawHierarchy,
  geographic: (places, join) =>
    joinNearest(places, {
      pair: (one, other) => join(one.place, other.place),
      all: (members) => drawMesh(members, join),
    }),
  hybrid: (places, join) => {
    const clusters = clustersOf(places)
    for (const members of clusters) drawMesh(members, join)
    // There are two for each cluster, so that it stays connected if one fails.
    drawMesh(
      clusters.flatMap((members) => members.slice(0, 2)),
      join,
    )
  },
}

/**
 * Larger meshes are placed on rings, in a different order on each, and each member is linked to the
 * next. This needs few sessions and few steps to any member. If one leaves, only the links of its
 * neighbours change.
 */
function drawMesh(members: readonly Place[], join: Join): void {
  if (members.length <= meshWholeMax) {
    for (const [i, one] of members.entries())
      for (const other of members.slice(i + 1)) join(one.place, other.place)
    return
  }
  for (let ring = ringsFor(members.length - 1) - 1; ring >= 0; ring -= 1) {
    const round = members.toSorted((a, b) => placeOn(ring, a.key) - placeOn(ring, b.key))
    for (const [i, { place }] of round.entries())
      join(place, (round[(i + 1) % round.length] as Place).place)
  }
}

/**
 * Links each member to the head of its cluster, and each head to that of the cluster above:
 * `org/cluster`, `org`, all.
 */
function drawHierarchy(places: readonly Place[], join: Join): void {
  if (places.every(({ name }) => clusterOf(name) === '')) {
    const last = Math.max(
      0,
      places.findLastIndex(({ isHidden }) => isHidden !== true),
    )
    for (let i = 1; i < places.length; i += 1)
      join(i, Math.min(Math.floor((i - 1) / treeChildren), last))
    return
  }
  const heads = new Map<string, number>()
  for (const { place, name, isHidden } of places) {
    for (let cluster = clusterOf(name); ; cluster = clusterOf(cluster)) {
      const head = heads.get(cluster)
      if (head !== undefined) {
        join(place, head)
        break
      }
      // The first member of a cluster is its head and connects it to the one above. The others have
      // to be able to call it.
      if (isHidden !== true || place === 0) heads.set(cluster, place)
      if (cluster === '') break
    }
  }
}

/**
 * Returns clusters by name. If the names contain none, the members are divided by key into about as
 * many clusters as each has members.
 */
function clustersOf(places: readonly Place[]): readonly (readonly Place[])[] {
  const isNamed = places.some(({ name }) => clusterOf(name) !== '')
  const count = 2 ** Math.round(Math.log2(Math.sqrt(places.length)))
  const clusterAt = ({ name, key }: Place) => (isNamed ? clusterOf(name) : placeOn(0, key) % count)
  return [...Map.groupBy(places, clusterAt).values()]
}

function compare(a: AgentId, b: AgentId): number {
  return a < b ? -1 : a > b ? 1 : 0
}
