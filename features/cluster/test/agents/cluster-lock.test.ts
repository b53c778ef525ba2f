// Locks of a cluster whose members lose each other, in simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meshOf } from '@myelin/fixtures/agents/mesh-scene'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

const ttlMs = 3_000

async function scene(seed: number) {
  const simulation = new Simulation({ seed })
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem'])
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, 60_000, 'the work')
  const members = agents.map(({ id }) => id)
  await done(Promise.all(agents.map(({ cluster }) => cluster.start(members))))
  const [ann, ben, cem] = agents as [NodeAgent, NodeAgent, NodeAgent]
  return { simulation, done, ann, ben, cem }
}

test('a member whose clock is ahead does not end the locks of others', async () => {
  const { simulation, done, ann, cem } = await scene(12)
  const lock = await done(ann.cluster.lock('printer', { ttlMs }))
  simulation.host('cem').skew(3_600_000)
  for (let i = 0; i < 5; i += 1) {
    await done(cem.cluster.put('paper', new Uint8Array(i)))
    await simulation.advance(ttlMs)
    assert.equal(lock.signal.aborted, false)
  }
})

test('an owner that is cut off knows that it may have lost its lock before another gets it', {
  tags: ['slow'],
}, async () => {
  const { simulation, done, ann, ben } = await scene(11)
  const first = await done(ann.cluster.lock('printer', { ttlMs }))
  await simulation.advance(5 * ttlMs)
  assert.equal(first.signal.aborted, false)
  let wasAborted: boolean | undefined
  const waiting = ben.cluster.lock('printer', { ttlMs }).then((lock) => {
    wasAborted = first.signal.aborted
    return lock
  })
  await simulation.advance(ttlMs)
  assert.equal(wasAborted, undefined)
  for (const other of ['ben', 'cem']) simulation.network.partition('ann', other)
  const second = await done(waiting)
  assert.ok(second.fence > first.fence)
  assert.equal(wasAborted, true)
})
