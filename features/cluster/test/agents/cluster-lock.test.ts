// Locks of a cluster whose members lose each other, in simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meshOf } from '@myelin/fixtures/agents/mesh-scene'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'
import { partsOf } from '../../src/locks/cluster-lock.ts'
import { bytes, clusterIn, stores, text } from './store-scene.ts'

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

test('a holder that wakes without a network loses its lock within a second', async () => {
  const { simulation, done, ann } = await scene(13)
  const lock = await done(ann.cluster.lock('printer', { ttlMs: 60_000 }))
  const checked = await done(ann.cluster.lock('scanner', { ttlMs: 60_000 }))
  for (const other of ['ben', 'cem']) simulation.network.partition('ann', other)
  checked.assertHeld()
  simulation.host('ann').skew(60_000)
  assert.throws(() => checked.assertHeld(), /"scanner" is lost/)
  await simulation.advance(1000)
  assert.equal(lock.signal.aborted, true)
})

test('a holder whose clock is stepped keeps a lock that the cluster confirms', async () => {
  const { simulation, done, ann } = await scene(14)
  const lock = await done(ann.cluster.lock('printer', { ttlMs }))
  for (const stepMs of [3_600_000, -7_200_000]) {
    simulation.host('ann').skew(stepMs)
    await simulation.advance(2 * ttlMs)
    lock.assertHeld()
  }
  await done(Promise.resolve(lock[Symbol.asyncDispose]()))
  assert.throws(() => lock.assertHeld(), /was released/)
})

for (const store of stores)
  test(`${store} refuses the writes of a holder that does not know of its loss`, async () => {
    const { done, ann, ben } = await clusterIn(store)
    const ended = async () => {
      const lock = await done(ann.lock('printer'))
      await done(ann.put('paper', bytes('A4'), { lock }))
      assert.equal((await done(ann.put('paper', bytes('A5'), { lock, if: 0 }))).isDone, false)
      await done(Promise.resolve(partsOf(lock)?.release()))
      return lock
    }
    const first = await ended()
    await assert.rejects(done(ann.delete('paper', { lock: first })), /"printer" is lost/)
    const second = await ended()
    const lock = await done(ben.lock('printer'))
    await assert.rejects(done(ann.put('paper', bytes('A3'), { lock: second })), /is lost/)
    assert.equal(second.signal.aborted, true)
    assert.equal(text((await done(ben.get('paper')))?.value), 'A4')
    await assert.rejects(done(ann.delete('paper', { lock })), /of the same agent/)
    assert.equal((await done(ben.delete('paper', { lock }))).isDone, true)
  })
