// A cluster in simulated time, with each of the stores that need no server.

import { Simulation } from '@myelin/testkit'
import { meshOf } from '../../../node/test/mesh-scene.ts'

export const stores = ['Raft', 'PBFT', 'an outside store']
let count = 0

export async function clusterIn(store, seed = 1) {
  const simulation = new Simulation({ seed })
  const names = ['ann', 'ben', 'cem', 'dia'].slice(0, store === 'PBFT' ? 4 : 3)
  const agents = await meshOf(simulation, names)
  const done = (work) => simulation.complete(work, 120_000, 'the work')
  count += 1
  const options = {
    Raft: {},
    PBFT: { tolerates: 'byzantine' },
    'an outside store': { at: `memory://scene-${count}` },
  }[store]
  const ids = agents.map(({ id }) => id)
  await done(Promise.all(agents.map(({ cluster }) => cluster.start(ids, options))))
  const cutOff = (name) => {
    for (const other of names) if (other !== name) simulation.network.partition(name, other)
  }
  const [ann, ben, cem] = agents.map(({ cluster }) => cluster)
  return { simulation, done, cutOff, agents, ann, ben, cem }
}

export const bytes = (text) => new TextEncoder().encode(text)
export const text = (value) => value && new TextDecoder().decode(value)

/** The next changes of a reader. */
export async function take(changes, count) {
  const taken = []
  while (taken.length < count) taken.push((await changes.next()).value)
  return taken
}

export const told = (changes) =>
  changes.map(({ kind, key, value }) => `${kind} ${key} ${text(value) ?? ''}`.trim())
