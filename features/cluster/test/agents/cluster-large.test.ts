// Large values, in simulated time: at their limit, many at once, and over slow links.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mib } from '@myelin/base'
import type { NodeAgent } from '@myelin/node'
import type { Simulation } from '@myelin/testkit'
import { scene, value } from './cluster-scene.ts'

const slow = { tags: ['slow'] }

/** Above 2 MiB, frames travel in streams. */
const sizes = { crashes: 2.25 * mib, lies: mib - 200 }

function limit({ network }: Simulation, agents: readonly NodeAgent[], bandwidth: number): void {
  for (const one of agents)
    for (const other of agents) network.setLink(one.name, other.name, { bandwidth, delayMs: 20 })
}

for (const tolerates of ['crashes', 'lies'] as const) {
  const count = tolerates === 'lies' ? 4 : 3

  test(`large puts at once cross slow links without an election (${tolerates})`, slow, async () => {
    const { simulation, agents, done } = await scene(count, tolerates)
    const [leader, ben, cem] = agents
    const before = await leader.cluster.status()
    const large = new Uint8Array(sizes[tolerates])
    const bandwidth = tolerates === 'lies' ? 150 : 80
    limit(simulation, agents, bandwidth)
    const startMs = simulation.nowMs
    const puts = [ben, cem, ben, cem].map(({ cluster }, i) => cluster.put(`large/${i}`, large))
    await done(Promise.all(puts))
    // Simulated time counts the bytes on the busiest link, which carries each value at most twice.
    assert.ok((simulation.nowMs - startMs) * bandwidth < 2 * puts.length * large.length)
    const after = await leader.cluster.status()
    assert.equal(after.term, before.term)
    assert.ok(after.committed <= before.committed + puts.length)
    assert.equal((await done(cem.cluster.list('large/'))).length, puts.length)
  })
}

test(
  'a member catches up on large values over a slow link, and so does a new one',
  slow,
  async () => {
    const { simulation, agents, done, cut } = await scene(3, 'crashes', 1)
    const [leader, ben, away, added] = agents
    const large = new Uint8Array(sizes.crashes)
    cut(away)
    await simulation.advance(120_000)
    await done(Promise.all([1, 2].map((i) => ben.cluster.put(`large/${i}`, large))))
    limit(simulation, agents, 70)
    simulation.network.healAll()
    await done(added.cluster.start([]))
    const { term } = await leader.cluster.status()
    await done(leader.cluster.change([{ kind: 'voter', node: added.id }]))
    await simulation.advance(60_000)
    for (const { cluster } of [away, added])
      assert.equal((await cluster.get('large/2', { isLocal: true }))?.value.length, large.length)
    await done(away.cluster.put('key', value))
    assert.equal((await leader.cluster.status()).term, term)
  },
)

for (const [tolerates, limitBytes] of [
  ['crashes', 8 * mib],
  ['lies', mib],
] as const)
  test(`the largest value is the one that the error names (${tolerates})`, slow, async () => {
    const { agents, done } = await scene(tolerates === 'lies' ? 4 : 2, tolerates)
    const [leader, { cluster }] = agents
    const put = (bytes: number) => done(cluster.put('key', new Uint8Array(bytes)))
    const refusal = await put(limitBytes).catch((error) => error)
    assert.equal(refusal.code, 'CONSENSUS_TOO_LARGE')
    const bytesMax = Number(/at most (\d+) bytes/.exec(refusal.message)?.[1])
    assert.ok('key'.length + bytesMax >= limitBytes - 100)
    await assert.rejects(put(bytesMax + 1), { code: 'CONSENSUS_TOO_LARGE' })
    await put(bytesMax)
    assert.equal((await done(leader.cluster.get('key')))?.value.length, bytesMax)
  })

test(
  'a new member gets a snapshot that is made in steps, and all that follows it',
  slow,
  async () => {
    const { agents, done } = await scene(1, 'crashes', 1)
    const [ann, ben] = agents
    const keys = Array.from({ length: 10_000 }, (_, i) => `many/${i}`)
    await done(Promise.all(keys.map((key) => ann.cluster.put(key, value))))
    await done(ben.cluster.start([]))
    const adding = ann.cluster.change([{ kind: 'voter', node: ben.id }])
    for (const key of keys.splice(0, 20)) await done(ann.cluster.delete(key))
    await done(adding)
    assert.deepEqual(await done(ben.cluster.list('many/')), keys.sort())
  },
)

test('a snapshot whose connection breaks is sent again soon', slow, async () => {
  const { simulation, agents, done } = await scene(1, 'crashes', 1)
  const [ann, ben] = agents
  await done(ann.cluster.put('large', new Uint8Array(mib)))
  limit(simulation, agents, 200)
  await done(ben.cluster.start([]))
  const adding = ann.cluster.change([{ kind: 'voter', node: ben.id }])
  await simulation.advance(2_000)
  while (simulation.network.breakOne());
  await simulation.complete(adding, 30_000, 'the add')
})

test('a Byzantine member catches up on large values over a slow link', slow, async () => {
  const { simulation, agents, done, cut } = await scene(4, 'lies')
  const [, ben, cem, away] = agents
  const large = new Uint8Array(mib / 2)
  cut(away)
  await simulation.advance(120_000)
  await done(Promise.all([ben, cem, ben].map(({ cluster }, i) => cluster.put(`large/${i}`, large))))
  limit(simulation, agents, 100)
  simulation.network.healAll()
  await simulation.advance(120_000)
  assert.equal((await done(away.cluster.list('large/'))).length, 3)
})

test(
  'a leader that stops right after a large value is replaced as soon as any other',
  slow,
  async () => {
    const { simulation, agents, done } = await scene(3)
    const [leader, ben] = agents
    await done(leader.cluster.put('large', new Uint8Array(mib)))
    await done(leader.close({ drainMs: 0 }))
    await simulation.complete(ben.cluster.put('key', value), 4000, 'the next write')
  },
)

test('a lock that was asked for before an election still has its time after it', slow, async () => {
  const { simulation, agents, done, cut } = await scene(3)
  const [leader, ben] = agents
  cut(leader)
  const lock = await done(ben.cluster.lock('printer', { ttlMs: 600 }))
  await simulation.advance(3000)
  assert.equal(lock.signal.aborted, false)
})
