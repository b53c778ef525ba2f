// Options of a program that would otherwise give another cluster, or a weaker one, than it asks for.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meshOf } from '@myelin/fixtures/agents/mesh-scene'
import type { AgentId } from '@myelin/identity'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

async function alone() {
  const simulation = new Simulation({ seed: 1 })
  const [{ id, cluster }] = (await meshOf(simulation, ['ann'])) as [NodeAgent]
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, 60_000, 'the work')
  return { id, cluster, done }
}

test('a misspelt tolerance or level, and names in place of ids, are refused', async () => {
  const { id, cluster, done } = await alone()
  const ben = 'ben' as AgentId
  await assert.rejects(
    done(cluster.start([id], { tolerates: 'bft' as never })),
    /tolerates must be one of/,
  )
  await assert.rejects(done(cluster.start([id, ben])), /not their names/)
  await assert.rejects(done(cluster.start([], { from: [ben] })), /not their names/)
  assert.equal(cluster.isMember, false)
  await done(cluster.start([id]))
  const proposing = cluster.propose('rate', Uint8Array.of(1), { level: 'bft' as never })
  await assert.rejects(done(proposing), /level must be one of/)
})

test('a founder that is named several times counts once', async () => {
  const { id, cluster, done } = await alone()
  const byzantine = cluster.start([id, id, id, id], { tolerates: 'byzantine' })
  await assert.rejects(done(byzantine), /from four members/)
  await done(cluster.start([id, id]))
  cluster.judge('rate', () => true)
  const { outcome, voters } = await done(cluster.propose('rate', Uint8Array.of(1)))
  assert.deepEqual([outcome, voters], ['accepted', [id]])
})
