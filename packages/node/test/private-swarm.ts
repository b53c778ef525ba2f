// Up to six agents in one simulated mesh, for tests of what hides who talks to whom.

import assert from 'node:assert/strict'
import type { Clock } from '@myelin/base'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import type { Simulation } from '@myelin/testkit'

export const patienceMs = 60_000
export const names = ['ann', 'ben', 'cem', 'dia', 'eva', 'fay'] as const
export type Name = (typeof names)[number]

export interface SwarmOptions {
  readonly names?: readonly Name[]
  /** Further settings of an agent. `before` has the agents that exist by then. */
  options?(name: Name, clock: Clock, before: ReadonlyMap<Name, NodeAgent>): CreateAgentOptions
}

export async function privateSwarm(
  simulation: Simulation,
  { names: present = names, options = () => ({}) }: SwarmOptions = {},
): Promise<ReadonlyMap<Name, NodeAgent>> {
  const agents = new Map<Name, NodeAgent>()
  for (const name of present) {
    const { clock, random, store, transports } = simulation.host(name).ports
    const common = { name, listen: [`/memory/${name}.1`], mesh: { isOn: true } }
    const ports = { clock, random, store, transports }
    const created = createAgent({ ...common, ...ports, ...options(name, clock, agents) })
    agents.set(name, await simulation.complete(created, patienceMs, 'the boot'))
  }
  for (const agent of agents.values())
    for (const { id } of agents.values()) {
      if (id === agent.id) continue
      const entry = { agent: id, roles: ['member'], source: 'manual', addedMs: 0 } as const
      await simulation.complete(agent.trust.add(entry), patienceMs, 'the trust')
    }
  const door = agents.get('ann') as NodeAgent
  for (const agent of agents.values()) if (agent !== door) agent.mesh?.join(door.addresses)
  const areComplete = () =>
    [...agents.values()].every((agent) => agent.mesh?.members().length === present.length - 1)
  assert.ok(await simulation.until(areComplete, 20_000))
  return agents
}
