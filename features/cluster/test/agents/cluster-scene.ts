// A cluster in simulated time, with agents to spare.

import { meshOf } from '@myelin/fixtures/agents/mesh-scene'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

export const value = Uint8Array.of(1)
const names = ['ann', 'ben', 'cem', 'dan', 'eve', 'fay']

/** The founders have stored `key`. The leader comes first among the agents, and the spare ones last. */
export async function scene(count: number, tolerates: 'crashes' | 'lies' = 'crashes', spare = 0) {
  const simulation = new Simulation({ seed: 5 })
  const agents = await meshOf(simulation, names.slice(0, count + spare))
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, 600_000, 'the work')
  const founders = agents.slice(0, count)
  const ids = founders.map(({ id }) => id)
  await done(Promise.all(founders.map(({ cluster }) => cluster.start(ids, { tolerates }))))
  await done((agents[0] as NodeAgent).cluster.put('key', value))
  await simulation.advance(3_000)
  const { leader } = await (agents[0] as NodeAgent).cluster.status()
  // The leader comes first.
  const sorted = agents.toSorted((a, b) => Number(b.id === leader) - Number(a.id === leader))
  const cut = (...some: NodeAgent[]) => {
    for (const one of some)
      for (const other of agents)
        if (other !== one) simulation.network.partition(one.name, other.name)
  }
  type Six = [NodeAgent, NodeAgent, NodeAgent, NodeAgent, NodeAgent, NodeAgent]
  return { simulation, agents: sorted as Six, ids, done, cut }
}
