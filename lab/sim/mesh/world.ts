// A mesh of hosts that come and go, with gossip on it. In a full one each host has a membership of its own; in a light one,
// for thousands of hosts, a table for all stands for it, which changes as late as memberships would notice.

import type { Simulation } from '@myelin/testkit'
import { GossipCluster, type GossipHost, keysFor } from './gossip-cluster.ts'
import { type ClusterMember, MemberCluster } from './member-cluster.ts'
import { RingDirectory } from './ring-directory.ts'

export interface World {
  readonly gossip: GossipCluster
  /** Undefined in a light one. */
  readonly members: MemberCluster | undefined
  enter(): void
  crash(host: GossipHost): void
}

/** What memberships of this size take, as measured in full worlds, in ms. */
const noticed = { arrivalMs: 2_000, failureMs: 15_000 } as const

export function lightWorld(simulation: Simulation): World {
  const gossip = new GossipCluster(simulation)
  const directory = new RingDirectory()
  let made = 0
  return {
    gossip,
    members: undefined,
    enter: () => {
      const name = `h${made}`
      made += 1
      const keys = keysFor(simulation, name)
      // Who is there from the beginning is known from the beginning.
      if (simulation.nowMs === 0) directory.add(keys)
      else simulation.schedule(noticed.arrivalMs, () => directory.add(keys))
      gossip.add(name, keys, () => directory.neighboursOf(keys))
    },
    crash: (host) => {
      gossip.crash(host)
      simulation.schedule(noticed.failureMs, () => {
        directory.remove(host.keys)
        for (const other of gossip.living) other.gossip.gone(host.keys.agent)
      })
    },
  }
}

/** Newcomers enter through a random member, unless `hasDoors` is false. */
export function fullWorld(
  simulation: Simulation,
  { hasDoors = true }: { readonly hasDoors?: boolean } = {},
): World & { readonly members: MemberCluster } {
  const gossip = new GossipCluster(simulation)
  const members = new MemberCluster(simulation)
  const random = simulation.random('doors')
  const byAgent = new Map<string, ClusterMember>()
  let made = 0
  return {
    gossip,
    members,
    enter: () => {
      const doors = hasDoors && members.members.length > 0 ? [random.pick(members.living)] : []
      const member = members.add(`h${made}`, doors)
      made += 1
      byAgent.set(member.keys.agent, member)
      const { membership, keys, name } = member
      const host = gossip.add(name, keys, () => membership.neighbours())
      member.lost = (agent) => host.gossip.gone(agent)
    },
    crash: (host) => {
      gossip.crash(host)
      const member = byAgent.get(host.keys.agent)
      if (member !== undefined) members.crash(member)
    },
  }
}
