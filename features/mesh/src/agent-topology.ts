// The topology of an agent's mesh: with which members it keeps a session, and through which it
// reaches the others. Both follow from the current members, so the topology recovers as soon as
// membership has noticed a loss.

import type { Clock, Timer } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import { tunnelTransportName } from '@myelin/fabric'
import type { AgentTopology } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import {
  drawGraph,
  type Graph,
  inOrder,
  type Member,
  type MembershipEvent,
  type Position,
  routesOf,
  type Site,
} from '@myelin/overlay'
import { isLiving } from '@myelin/overlay/basics'
import { tunnelTarget } from '@myelin/transport'
import { Forwarding } from './forwarding.ts'
import type { MeshHost } from './mesh-host.ts'

/** The members between which connections are chosen. */
export interface MemberList {
  members(): readonly Member[]
  member(agent: AgentId): Member | undefined
  watch(listener: (event: MembershipEvent) => void): Disposable
}

export interface AgentTopologyParts {
  readonly agent: MeshHost
  readonly mesh: MemberList
  readonly configuration: CoreConfiguration
  readonly clock: Clock
  /** True if an agent would accept a session with this one. */
  canCall(id: AgentId): boolean
}

/** Waits a moment, because changes often come together. */
const redrawMs = 100

export function keepTopology(parts: AgentTopologyParts): AgentTopology {
  const { agent, mesh, configuration, clock, canCall } = parts
  const { topology: shape, hubs } = configuration.mesh
  const position = ownPosition(configuration)
  const kept = new Map<AgentId, Disposable>()
  let [sites, graph]: [readonly Site[], Graph] = [[], []]
  let timer: Timer | undefined
  /** Undefined after members or sessions have changed. */
  let forwarding: Forwarding | undefined
  const joinedWith = (at: number) => (graph[at] ?? []).map((other) => (sites[other] as Site).agent)
  const redraw = () => {
    timer = undefined
    forwarding = undefined
    const there = mesh.members().filter(isLiving)
    const own = {
      agent: agent.fabric.id,
      name: agent.fabric.name,
      position,
      addresses: agent.fabric.addresses,
    }
    const all = [own, ...there].map((site) => ({ ...site, isHidden: isHidden(site) }))
    sites = inOrder(all, { hubs })
    graph = drawGraph(shape, sites)
    const wanted = new Set(joinedWith(sites.findIndex((site) => site.agent === agent.fabric.id)))
    for (const [id, keeping] of kept) {
      if (wanted.has(id)) continue
      keeping[Symbol.dispose]()
      kept.delete(id)
    }
    for (const id of wanted)
      if (!kept.has(id) && canCall(id) && canReach(agent, id)) kept.set(id, agent.fabric.keep(id))
  }
  const watching = mesh.watch(({ member }) => {
    timer ??= clock.setTimer(redrawMs, redraw)
    takeShortCut(agent, member.agent)
  })
  const sessions = agent.fabric.watchPeers(({ kind }) => {
    if (kind === 'connected' || kind === 'disconnected') forwarding = undefined
  })
  redraw()
  const routes = (from?: AgentId, avoided?: ReadonlySet<AgentId>) => {
    // Addresses that lead through other members are left out, because they cannot be called directly.
    const direct = agent.fabric.peers().filter(({ transport }) => transport !== tunnelTransportName)
    const first = direct.map((peer) => peer.agent).filter((id) => id !== from && !avoided?.has(id))
    const roundTripMs = (id: AgentId) => mesh.member(id)?.roundTripMs
    return routesOf(agent.fabric.id, sites, graph, { first, roundTripMs })
  }
  const current = () => {
    forwarding ??= new Forwarding(sites, routes())
    return forwarding
  }
  return {
    shape,
    members: () => sites.map((site, at) => ({ ...site, joined: joinedWith(at) })),
    route: (to, from) => routes(from).get(to),
    routes: () => routes(),
    table: () => current().table,
    next: (to, from, avoided) => {
      // A member that the table does not know yet would take its default route.
      const member = timer === undefined ? mesh.member(to) : undefined
      const by = member && isLiving(member) ? current().next(member) : undefined
      const isUsable = by !== undefined && by !== from && !avoided?.has(by)
      return isUsable ? by : routes(from, avoided).get(to)?.by
    },
    [Symbol.dispose]: () => {
      watching[Symbol.dispose]()
      sessions[Symbol.dispose]()
      timer?.cancel()
      for (const keeping of kept.values()) keeping[Symbol.dispose]()
    },
  }
}

/** The position of this agent, according to its settings. */
export function ownPosition({ mesh }: CoreConfiguration): Position | undefined {
  if (mesh.position === undefined) return undefined
  const [latitude = 0, longitude = 0] = mesh.position.split(',').map(Number)
  return { latitude, longitude }
}

/** By now, a member that was reached through others may have announced an address of its own. */
export function takeShortCut(agent: MeshHost, id: AgentId): void {
  const session = agent.fabric.peers().find((peer) => peer.agent === id)
  if (session?.transport !== tunnelTransportName || session.direction === 'in') return
  const direct = (agent.fabric.known(id)?.addresses ?? []).filter(
    (address) => !tunnelTarget(address).ok,
  )
  // If none answers, everything stays as it is.
  if (direct.length > 0) agent.fabric.move(id, direct).catch(() => {})
}

/** True if an agent can only be reached through others. */
export function isHidden({ addresses }: Pick<Member, 'addresses'>): boolean {
  return addresses.every((address) => tunnelTarget(address).ok)
}

function canReach(agent: MeshHost, id: AgentId): boolean {
  return agent.fabric.isConnected(id) || (agent.fabric.known(id)?.addresses.length ?? 0) > 0
}
