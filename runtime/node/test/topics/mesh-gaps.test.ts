// Numbers and gaps of the publications of a mesh.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import type { Gaps, TopicGap } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'
import { GossipGaps } from '../../../../features/mesh/src/gossip-gaps.ts'
import { inWorld, pair, type Seen, seen, type World } from './topic-world.ts'

const inMesh = (program: (world: World) => Promise<void>) =>
  inWorld(program, { mesh: { isOn: true }, logger: silentLogger })
const slow = { tags: ['slow'] }

async function listen(agent: NodeAgent, { sleep }: World): Promise<Seen> {
  const got = seen()
  agent.mesh?.subscribe('news', got.handle, {
    ...got.options,
    validate: ({ payload }) => (payload === 'unwanted' ? 'ignore' : 'accept'),
  })
  await sleep(15_000)
  return got
}

async function publish(agent: NodeAgent, { sleep }: World, ...texts: string[]): Promise<void> {
  for (const text of texts) await agent.mesh?.publish('news', text, 'json')
  await sleep(10_000)
}

test('a member that was cut off learns what it has missed, although nothing follows', slow, () =>
  inMesh(async (world) => {
    const [ann, bob] = await pair(world)
    await publish(ann, world, 'early')
    const got = await listen(bob, world)
    await publish(ann, world, 'a', 'unwanted', 'b')
    world.simulation.network.partition('ann', 'bob')
    await world.sleep(120_000)
    await publish(ann, world, 'lost', 'lost')
    world.simulation.network.healAll()
    await world.sleep(120_000)
    assert.deepEqual(got.missed(), [['news', 'dropped', 2]])
    await publish(ann, world, 'c')
    assert.deepEqual(got.rows(), [
      ['a', 2],
      ['b', 4],
      ['c', 7, { reason: 'dropped', count: 2 }],
    ])
  }),
)

test('the restart of a subscriber and that of an author are gaps', slow, () =>
  inMesh(async (world) => {
    let [ann, bob] = await pair(world)
    await listen(bob, world)
    await publish(ann, world, 'a')
    await bob.close()
    await publish(ann, world, 'lost')
    bob = await world.start('bob')
    const got = await listen(bob, world)
    assert.deepEqual(got.missed(), [['news', 'dropped', 1]])
    await ann.close()
    ann = await world.start('ann')
    await world.sleep(15_000)
    await publish(ann, world, 'b')
    assert.deepEqual(got.missed().slice(1), [['news', 'reset', undefined]])
    assert.deepEqual(got.rows(), [['b', 1, { reason: 'reset' }]])
  }),
)

test('publications that arrive late are no gap', async () => {
  const simulation = new Simulation({ seed: 1 })
  const counts: unknown[] = []
  using gaps = new GossipGaps({
    clock: simulation.host('bob').clock,
    gaps: { report: (_: unknown, { count }: TopicGap) => void counts.push(count) } as Gaps,
    memory: { stored: () => [], changed: () => {}, mayRemember: () => true },
    ask: () => {},
  })
  gaps.listen('news', {})
  for (const count of [1, 7, 4, 2, 2, 6]) {
    gaps.received('ann' as AgentId, { topic: 'news', type: 'json', run: 1, count })
    await simulation.advance(500)
  }
  assert.deepEqual(counts, [])
  await simulation.advance(5000)
  assert.deepEqual(counts, [2])
})
