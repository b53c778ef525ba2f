// A member of a Byzantine cluster that has given up its disk, and is added again.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meshOf, patienceMs } from '@myelin/fixtures/agents/mesh-scene'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

test('a member that returns does not get the results of its earlier requests', {
  tags: ['slow'],
}, async () => {
  const simulation = new Simulation({ seed: 2 })
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem', 'dia', 'eva'])
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, patienceMs, 'the work')
  const [ann, ben, , , eva] = agents as [NodeAgent, NodeAgent, NodeAgent, NodeAgent, NodeAgent]
  const founders = agents.slice(0, 4)
  const start = ({ cluster }: NodeAgent) =>
    cluster.start(
      founders.map(({ id }) => id),
      { tolerates: 'byzantine' },
    )
  const change = (kind: 'voter' | 'remove') =>
    done(Promise.all([ann, ben].map(({ cluster }) => cluster.change([{ kind, node: eva.id }]))))
  await done(Promise.all(founders.map(start)))
  for (const visit of [1, 2]) {
    await done(start(eva))
    await simulation.advance(3000)
    assert.equal((await eva.cluster.status()).isRemoved, false)
    await change('voter')
    assert.equal((await done(eva.cluster.put('visit', Uint8Array.of(visit)))).isDone, true)
    assert.deepEqual((await done(ann.cluster.get('visit')))?.value, Uint8Array.of(visit))
    await change('remove')
    await simulation.advance(3000)
    await done(eva.cluster.leave())
  }
})
