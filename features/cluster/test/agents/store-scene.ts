// A cluster in simulated time, with each of the stores that need no server.

import type { ClusterChange } from '@myelin/cluster'
import { meshOf } from '@myelin/fixtures/agents/mesh-scene'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

export const stores = ['Raft', 'PBFT', 'an outside store'] as const
export type Cluster = NodeAgent['cluster']
let count = 0

export async function clusterIn(store: (typeof stores)[number], seed = 1) {
  const simulation = new Simulation({ seed })
  const names = ['ann', 'ben', 'cem', 'dia'].slice(0, store === 'PBFT' ? 4 : 3)
  const agents = await meshOf(simulation, names)
  const done = <Value>(work: PromiseLike<Value>) =>
    simulation.complete(Promise.resolve(work), 120_000, 'the work')
  count += 1
  const options = {
    Raft: {},
    PBFT: { tolerates: 'byzantine' as const },
    'an outside store': { at: `memory://scene-${count}` },
  }[store]
  const ids = agents.map(({ id }) => id)
  await done(Promise.all(agents.map(({ cluster }) => cluster.start(ids, options))))
  const cutOff = (name: string) => {
    for (const other of names) if (other !== name) simulation.network.partition(name, other)
  }
  const [ann, ben, cem] = agents.map(({ cluster }) => cluster) as [Cluster, Cluster, Cluster]
  return { simulation, done, cutOff, agents, ann, ben, cem }
}

export const bytes = (text: string) => new TextEncoder().encode(text)
export const text = (value: Uint8Array | undefined) => value && new TextDecoder().decode(value)

/** The next changes of a reader. */
export async function take(changes: AsyncGenerator<ClusterChange>, count: number) {
  const taken: ClusterChange[] = []
  while (taken.length < count) taken.push((await changes.next()).value)
  return taken
}

export const told = (changes: readonly ClusterChange[]) =>
  changes.map(({ kind, key, value }) => `${kind} ${key} ${text(value) ?? ''}`.trim())
