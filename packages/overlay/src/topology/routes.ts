// The routes in a topology: for each member the neighbour with the fewest steps to it, and among
// equal ones the fastest.

import type { AgentId } from '@myelin/identity'
import type { Graph, Site } from './ports.ts'

/** A route to a member. */
export interface Route {
  /** The neighbour to use, which may be the agent itself. */
  readonly by: AgentId
  readonly steps: number
}

/** Options for routes. */
export interface RouteOptions {
  /**
   * The neighbours that are available for the first step. The default is those that the graph links
   * to this agent.
   */
  readonly first?: readonly AgentId[] | undefined
  roundTripMs?(neighbour: AgentId): number | undefined
}

/** Returns the routes of `self` by agent. Unreachable agents have none. */
export function routesOf(
  self: AgentId,
  sites: readonly Site[],
  graph: Graph,
  { first, roundTripMs }: RouteOptions = {},
): ReadonlyMap<AgentId, Route> {
  const routes = new Map<AgentId, Route>()
  const agentAt = (place: number) => (sites[place] as Site).agent
  const start = sites.findIndex(({ agent }) => agent === self)
  const places =
    first === undefined
      ? (graph[start] ?? [])
      : first.map((one) => sites.findIndex(({ agent }) => agent === one)).filter((at) => at >= 0)
  const costs = new Map(places.map((at) => [at, roundTripMs?.(agentAt(at)) ?? unknownMs]))
  // The search is breadth-first, so each member is reached in the fewest steps, through the fastest
  // neighbour.
  const reached = places
    .toSorted((a, b) => (costs.get(a) ?? 0) - (costs.get(b) ?? 0))
    .map((place) => ({ place, by: agentAt(place), steps: 1 }))
  for (const { place, by, steps } of reached) routes.set(agentAt(place), { by, steps })
  for (const { place, by, steps } of reached) {
    for (const next of graph[place] ?? []) {
      const agent = agentAt(next)
      if (next === start || routes.has(agent)) continue
      routes.set(agent, { by, steps: steps + 1 })
      reached.push({ place: next, by, steps: steps + 1 })
    }
  }
  return routes
}

/** The value for neighbours that were not measured, so that they come last. */
const unknownMs = 1e9
