// Clusters with the same agents stay apart, in simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeAgent } from '@myelin/node'
import { scene, value } from './cluster-scene.ts'

const slow = { tags: ['slow'] }

const other = Uint8Array.of(2)
const idAt = async ({ cluster }: NodeAgent) => (await cluster.status()).id

for (const tolerates of ['crashes', 'lies'] as const)
  test(`founders and added members show one identity (${tolerates})`, slow, async () => {
    const { simulation, agents, ids, done } = await scene(4, tolerates, 1)
    const [ann, ben, , , eve] = agents
    await done(eve.cluster.start(tolerates === 'lies' ? ids : [], { tolerates }))
    const change = [{ kind: 'voter', node: eve.id }] as const
    await done(Promise.all([ann, ben].map(({ cluster }) => cluster.change(change))))
    await simulation.advance(5_000)
    const names = new Set(await Promise.all(agents.map(idAt)))
    assert.match(`${[...names]}`, /^[0-9a-f]{16}$/)
  })

for (const founders of ['itself', 'both'])
  test(`an agent that has founded a cluster of ${founders} is refused by name`, slow, async () => {
    const { simulation, agents, done } = await scene(1, 'crashes', 1)
    const [ann, ben] = agents
    await done(ben.cluster.start(founders === 'both' ? [ann.id, ben.id] : [ben.id]))
    const add = () => done(ann.cluster.change([{ kind: 'voter', node: ben.id }]))
    await assert.rejects(add(), { message: new RegExp(`^${ben.id} .* it is in another cluster`) })
    await simulation.advance(5_000)
    assert.equal(await ben.cluster.get('key', { isLocal: true }), undefined)
    assert.notEqual(await idAt(ben), await idAt(ann))
    await done(ben.cluster.leave())
    await done(ben.cluster.start([]))
    await add()
    assert.deepEqual((await done(ben.cluster.get('key')))?.value, value)
  })

for (const isBackEarly of [true, false]) {
  const when = isBackEarly ? 'at the founding' : 'later'
  test(`a member of an earlier cluster that is there ${when} stays out`, slow, async () => {
    const { simulation, agents, ids, done, cut } = await scene(3)
    const [ann, ben, old] = agents
    const earlier = await idAt(old)
    cut(old)
    // Its connections break, so that it never hears of its removal.
    await simulation.advance(120_000)
    await done(ann.cluster.change([{ kind: 'remove', node: old.id }]))
    for (const { cluster } of [ben, ann]) await done(cluster.leave())
    if (isBackEarly) simulation.network.healAll()
    await simulation.advance(60_000)
    await done(Promise.all([ann, ben].map(({ cluster }) => cluster.start(ids))))
    await simulation.advance(6_000)
    assert.notEqual((await idAt(ann)) ?? earlier, earlier)
    await done(ann.cluster.put('new', other))
    simulation.network.healAll()
    await simulation.advance(60_000)
    assert.deepEqual(await done(ben.cluster.list()), ['new'])
    assert.equal(await old.cluster.get('new', { isLocal: true }), undefined)
    await assert.rejects(done(old.cluster.put('key', other)), /is in another cluster/)
    const { leader } = await ann.cluster.status()
    assert.deepEqual((await (leader === ann.id ? ann : ben).cluster.status()).foreign, [old.id])
  })
}
