// Where tunnels go next, by the table of prefixes. It is computed once after each change of the
// mesh, so that a tunnel costs one look at a few rows and no search through all members.

import type { AgentId } from '@myelin/identity'
import { type PrefixRoute, prefixTable, type Route, routeByName, type Site } from '@myelin/overlay'

export class Forwarding {
  readonly table: readonly PrefixRoute[]
  /** Members that the table does not lead to: they cannot be reached, or share their name. */
  readonly #exceptions: ReadonlySet<AgentId>

  constructor(sites: readonly Site[], routes: ReadonlyMap<AgentId, Route>) {
    this.table = prefixTable(sites, routes)
    const isException = ({ agent, name }: Site) =>
      routeByName(this.table, name) !== routes.get(agent)?.by
    this.#exceptions = new Set(sites.filter(isException).map(({ agent }) => agent))
  }

  /** Undefined if the table does not tell. */
  next({ agent, name }: Site): AgentId | undefined {
    return this.#exceptions.has(agent) ? undefined : routeByName(this.table, name)
  }
}
