// Routes by name instead of by agent: `acme/west` → a neighbour stands for all agents below it. So
// the size of a table depends on the neighbours and not on the number of members. The longest
// matching prefix counts, as in IP routing.

import type { AgentId } from '@myelin/identity'
import type { Site } from './ports.ts'
import type { Route } from './routes.ts'

/** A route for all names below a prefix. */
export interface PrefixRoute {
  /** Complete segments of a hierarchical name; empty for all names. */
  readonly prefix: string
  readonly by: AgentId
}

interface Branch {
  readonly prefix: string
  readonly branches: Map<string, Branch>
  by: AgentId | undefined
}

/** Returns the routes with the longest prefixes first. Agents with the same name share a route. */
export function prefixTable(
  sites: readonly Site[],
  routes: ReadonlyMap<AgentId, Route>,
): readonly PrefixRoute[] {
  const root: Branch = { prefix: '', branches: new Map(), by: undefined }
  for (const { agent, name } of sites) {
    const by = routes.get(agent)?.by
    if (by === undefined) continue
    let branch = root
    for (const segment of name.split('/')) branch = branchOf(branch, segment)
    branch.by ??= by
  }
  const table: PrefixRoute[] = []
  collect(root, undefined, table)
  return table.sort((a, b) => b.prefix.length - a.prefix.length)
}

/** Returns the neighbour that leads to a name, whether it is known or not. */
export function routeByName(table: readonly PrefixRoute[], name: string): AgentId | undefined {
  return table.find(
    ({ prefix }) => prefix === '' || prefix === name || name.startsWith(`${prefix}/`),
  )?.by
}

function branchOf(parent: Branch, segment: string): Branch {
  const known = parent.branches.get(segment)
  if (known !== undefined) return known
  const prefix = parent.prefix === '' ? segment : `${parent.prefix}/${segment}`
  const branch: Branch = { prefix, branches: new Map(), by: undefined }
  parent.branches.set(segment, branch)
  return branch
}

/** Adds a row if most agents below a name have a different route than the rows above say. */
function collect(branch: Branch, inherited: AgentId | undefined, table: PrefixRoute[]): void {
  const by = branch.by ?? usual(branch) ?? inherited
  if (by !== undefined && by !== inherited) table.push({ prefix: branch.prefix, by })
  for (const below of branch.branches.values()) collect(below, by, table)
}

function usual({ by, branches }: Branch): AgentId | undefined {
  if (branches.size === 0) return by
  const counts = new Map<AgentId, number>()
  for (const branch of branches.values()) {
    const one = branch.by ?? usual(branch)
    if (one !== undefined) counts.set(one, (counts.get(one) ?? 0) + 1)
  }
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0]
}
