// Health, leaving and recovery of clusters, in simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import type { NodeAgent } from '@myelin/node'
import { clusters } from '../../src/feature/index.ts'
import { scene, value } from './cluster-scene.ts'

const slow = { tags: ['slow'] }

async function troubles({ features }: NodeAgent): Promise<string[]> {
  const lines = (await features.health()).filter(({ about }) => about === 'cluster')
  return lines.filter(({ state }) => state !== 'ok').map(({ check, state }) => `${check} ${state}`)
}

test('a follower sees a dead member, and the loss of the quorum', slow, async () => {
  const { simulation, agents, cut } = await scene(3)
  const [leader, follower, lost] = agents
  assert.deepEqual(await troubles(follower), [])
  cut(lost)
  await simulation.advance(10_000)
  assert.deepEqual((await follower.cluster.status()).unreachable, [lost.id])
  assert.deepEqual(await troubles(follower), ['members warning'])
  cut(leader)
  await simulation.advance(10_000)
  assert.deepEqual(await troubles(follower), ['quorum fault', 'members warning'])
  simulation.network.healAll()
  await simulation.advance(60_000)
  assert.deepEqual(await troubles(follower), [])
})

test('a dead Byzantine leader is not named, and is swapped in one change', slow, async () => {
  const { simulation, agents, ids, done, cut } = await scene(4, 'lies', 1)
  const [leader, ben, cem, , eve] = agents
  cut(leader)
  await simulation.advance(13_000)
  assert.equal((await ben.cluster.status()).leader, undefined)
  assert.deepEqual(await troubles(ben), ['members warning'])
  await assert.rejects(done(ben.cluster.leave()), /needs four members/)
  await done(eve.cluster.start(ids, { tolerates: 'lies' }))
  const swap = [
    { kind: 'voter', node: eve.id },
    { kind: 'remove', node: leader.id },
  ] as const
  await done(Promise.all([ben, cem].map(({ cluster }) => cluster.change(swap))))
  await simulation.advance(10_000)
  assert.deepEqual((await done(eve.cluster.get('key')))?.value, value)
  assert.deepEqual(await troubles(ben), [])
})

test(
  'the leader, a follower and the last member leave, and found another cluster',
  slow,
  async () => {
    const { agents, ids, done } = await scene(3)
    for (const { cluster } of agents) {
      assert.deepEqual((await done(cluster.get('key')))?.value, value)
      assert.deepEqual(await done(cluster.leave()), { isRemoved: true })
    }
    await done(Promise.all(agents.map(({ cluster }) => cluster.start(ids))))
    assert.equal(await done(agents[0].cluster.get('key')), undefined)
  },
)

test('a member that was removed while it was away is told so', slow, async () => {
  const { simulation, agents, done, cut } = await scene(3)
  const [leader, follower, away] = agents
  cut(away)
  await simulation.advance(10_000)
  await assert.rejects(done(follower.cluster.leave()), /no majority/)
  const running = await follower.features.open(clusters)
  assert.equal((await done(running.forgetPeer(away.id, { mayEnd: false }))).remaining.length, 1)
  assert.deepEqual((await done(running.forgetPeer(away.id))).ended, [{ kind: 'cluster' }])
  assert.equal((await done(running.forgetPeer(leader.id))).remaining.length, 1)
  simulation.network.healAll()
  await simulation.advance(60_000)
  await assert.rejects(done(away.cluster.get('key')), /was removed/)
  await assert.rejects(done(away.cluster.start([away.id])), /was removed/)
  assert.deepEqual(await done(away.cluster.leave()), { isRemoved: true })
})

test('the advice after distrusting the other of two voters works', slow, async () => {
  const { simulation, agents, done } = await scene(2)
  const [stays, goes] = agents
  await done(stays.trust.remove(goes.id))
  const running = await stays.features.open(clusters)
  const [part] = (await done(running.forgetPeer(goes.id))).remaining
  assert.equal(part?.command, 'myelin cluster recover')
  assert.match(part?.note ?? '', /has stopped/)
  await simulation.advance(10_000)
  await done(stays.cluster.recover())
  assert.deepEqual((await done(stays.cluster.get('key')))?.value, value)
})

test('a member that has left by force returns only after its removal', slow, async () => {
  const { simulation, agents, ids, done, cut } = await scene(3)
  const [leader, , gone] = agents
  cut(gone)
  await assert.rejects(done(gone.cluster.leave()), /--force/)
  assert.deepEqual(await done(gone.cluster.leave({ isForced: true })), { isRemoved: false })
  await assert.rejects(done(gone.cluster.start([])), /could vote twice/)
  simulation.network.healAll()
  await simulation.advance(60_000)
  await assert.rejects(done(gone.cluster.start(ids)), /could vote twice/)
  await assert.rejects(done(gone.cluster.start([], { from: [leader.id] })), /could vote twice/)
  await done(leader.cluster.change([{ kind: 'remove', node: gone.id }]))
  await done(gone.cluster.start([]))
  await done(leader.cluster.change([{ kind: 'voter', node: gone.id }]))
  assert.deepEqual((await done(gone.cluster.get('key')))?.value, value)
})

test(
  'the survivor with the latest copy recovers, and the old cluster stays over',
  slow,
  async () => {
    const { simulation, agents, done, cut } = await scene(5)
    const [ann, ben, cem, dan, eve] = agents
    await assert.rejects(done(ben.cluster.recover({ isForced: true })), /has a quorum/)
    cut(eve)
    await done(ben.cluster.put('late', value))
    cut(ann, cem, dan)
    simulation.network.heal(ben.name, eve.name)
    simulation.network.heal(eve.name, ben.name)
    await simulation.advance(60_000)
    await assert.rejects(done(eve.cluster.recover()), /has a later copy/)
    await done(ben.cluster.recover())
    await assert.rejects(done(eve.cluster.recover()), /has recovered it/)
    assert.deepEqual((await done(ben.cluster.get('late')))?.value, value)
    const lock = await done(ben.cluster.lock('door'))
    assert.ok(lock.fence > 2 ** 32)
    await done(Promise.resolve(lock[Symbol.asyncDispose]()))
    await done(eve.cluster.leave())
    await done(eve.cluster.start([], { from: [ben.id] }))
    await done(ben.cluster.change([{ kind: 'voter', node: eve.id }]))
    simulation.network.healAll()
    await simulation.advance(60_000)
    for (const old of [ann, cem, dan]) {
      await assert.rejects(done(old.cluster.put('late', Uint8Array.of(2))), /has recovered it/)
      assert.deepEqual(await troubles(old), ['quorum fault'])
    }
    assert.deepEqual((await done(eve.cluster.get('late')))?.value, value)
  },
)

test('a Byzantine leader without a quorum is not named', slow, async () => {
  const { simulation, agents, cut } = await scene(4, 'lies')
  const [, ben, cem, dan] = agents
  cut(cem, dan)
  await simulation.advance(13_000)
  assert.equal((await ben.cluster.status()).leader, undefined)
})

test('of two survivors that recover at once, one does', slow, async () => {
  const { simulation, agents, done, cut } = await scene(4, 'lies')
  const [ann, ben, cem, dan] = agents
  cut(ann, ben)
  await simulation.advance(1_000)
  const outcomes = await done(
    Promise.allSettled([cem, dan].map(({ cluster }) => cluster.recover())),
  )
  assert.deepEqual(outcomes.map(({ status }) => status).sort(), ['fulfilled', 'rejected'])
  const heir = outcomes[0]?.status === 'fulfilled' ? cem : dan
  assert.deepEqual((await done(heir.cluster.get('key')))?.value, value)
})

for (const founders of [1, 2])
  test(`an agent that has not joined is not added to ${founders} voters`, slow, async () => {
    const { simulation, agents, done } = await scene(founders, 'crashes', 1)
    const [asking, late] = [agents[founders - 1], agents[founders]] as [NodeAgent, NodeAgent]
    const before = (await asking.cluster.status()).members
    for (const kind of ['voter', 'learner'] as const) {
      const adding = asking.cluster.change([{ kind, node: late.id }])
      const refused = assert.rejects(adding, /not added.*cluster join/)
      await simulation.advance(3_000)
      await done(asking.cluster.put('meanwhile', value))
      await done(refused)
      assert.deepEqual((await asking.cluster.status()).members, before)
    }
    // It may still join while the call waits.
    const adding = asking.cluster.change([{ kind: 'voter', node: late.id }])
    await simulation.advance(3_000)
    await done(late.cluster.start([]))
    await done(adding)
    assert.deepEqual((await late.cluster.get('key', { isLocal: true }))?.value, value)
    assert.ok((await asking.cluster.status()).members.voters.includes(late.id))
  })

test(
  'a Byzantine cluster takes no agent that has not joined, or is in another one',
  slow,
  async () => {
    const { agents, done, cut } = await scene(4, 'lies', 1)
    const [ann, ben, , dan, eve] = agents
    cut(dan)
    const add = ({ cluster }: NodeAgent) =>
      assert.rejects(cluster.change([{ kind: 'voter', node: eve.id }]), /not added.*cluster join/)
    await done(Promise.all([ann, ben].map(add)))
    const others = [0, 1, 2].map(() => AgentKeys.generate(systemRandom).agent)
    await done(eve.cluster.start([eve.id, ...others], { tolerates: 'lies' }))
    await done(Promise.all([ann, ben].map(add)))
    await done(ben.cluster.put('still', value))
  },
)

test('a member that the quorum needs is not removed', slow, async () => {
  const { simulation, agents, done, cut } = await scene(3)
  const [leader, needed, lost] = agents
  cut(lost)
  await simulation.advance(10_000)
  const remove = ({ id }: NodeAgent) => done(leader.cluster.change([{ kind: 'remove', node: id }]))
  await assert.rejects(remove(needed), /no quorum would be left/)
  await remove(lost)
  await done(needed.cluster.put('still', value))
})
