// The routes of a bounded view. A tunnel passes one member: a neighbour of its destination, which
// the lookup of that agent has shown.

import { tunnelTransportName } from '@myelin/fabric'
import type { AgentTopology } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { type BoundedMembership, prefixTable, type Route } from '@myelin/overlay'
import { isHidden, type MemberList, takeShortCut } from '../agent-topology.ts'
import type { MeshHost } from '../mesh-host.ts'

export function boundedTopology(
  agent: MeshHost,
  mesh: MemberList,
  membership: BoundedMembership,
): AgentTopology {
  const { fabric } = agent
  const isDirect = (id: AgentId) =>
    fabric.sessionsWith(id).some(({ transport }) => transport !== tunnelTransportName)
  const routeTo = (to: AgentId, from?: AgentId, avoided?: ReadonlySet<AgentId>) => {
    const isFree = (id: AgentId) => id !== from && id !== fabric.id && !avoided?.has(id)
    if (isDirect(to) && isFree(to)) return { by: to, steps: 1 }
    // A member carries tunnels only to its own peers.
    const isOwn = from === undefined || from === to
    const by = isOwn ? membership.finder.attachments(to).find(isFree) : undefined
    return by && { by, steps: 2 }
  }
  const living = () => mesh.members().filter(({ state }) => state === 'alive')
  const routes = () => {
    const all = new Map<AgentId, Route>()
    for (const { agent: id } of living()) {
      const route = routeTo(id)
      if (route !== undefined) all.set(id, route)
    }
    return new Map([...all].sort(([, one], [, other]) => one.steps - other.steps))
  }
  const members: AgentTopology['members'] = () => {
    const neighbours = membership.neighbours()
    const own = { agent: fabric.id, name: fabric.name, addresses: fabric.addresses }
    return [own, ...living()].map((site) => {
      const joined = site === own ? neighbours : neighbours.includes(site.agent) ? [fabric.id] : []
      return { ...site, isHidden: isHidden(site), joined }
    })
  }
  const watching = mesh.watch(({ member }) => takeShortCut(agent, member.agent))
  return {
    shape: 'mesh',
    members,
    route: (to, from) => routeTo(to, from),
    routes,
    table: () => prefixTable(members(), routes()),
    next: (to, from, avoided) => routeTo(to, from, avoided)?.by,
    [Symbol.dispose]: () => watching[Symbol.dispose](),
  }
}
