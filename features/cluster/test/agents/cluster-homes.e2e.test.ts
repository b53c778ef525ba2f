// What leaving, recovering and a second process do with the files of a cluster.

import assert from 'node:assert/strict'
import { existsSync, renameSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { StoreMember } from '@myelin/consensus'
import { homesOf } from '@myelin/fixtures/agents/home-scene'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { createAgent, createAgentForTask } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { clusters } from '../../src/feature/index.ts'

const slow = { tags: ['slow'] }
const value = Uint8Array.of(1)

test(
  'a second process is refused the cluster, and gets it when the first ends',
  slow,
  async (t) => {
    const { at, home, stop, ids } = await homesOf(t, ['ann'])
    await at('ann').cluster.start(ids)
    await at('ann').cluster.put('key', value)
    utimesSync(join(home('ann'), 'cluster.lock'), 0, 0)
    await using second = await createAgentForTask({ home: home('ann'), logger: silentLogger })
    await assert.rejects(second.cluster.put('key', value), /another process has .*cluster open/)
    await assert.rejects(second.cluster.leave({ isForced: true }), /another process/)
    const reading = second.cluster.get('key', { isLocal: true })
    await stop('ann')
    await reading
    assert.deepEqual((await second.cluster.get('key'))?.value, value)
  },
)

test('fences of a lone member do not go back with a restore', slow, async (t) => {
  const { at, home, save, restore, stop, start, ids } = await homesOf(t, ['ann'])
  await at('ann').cluster.start(ids)
  await save('ann')
  const fenceOf = async () => {
    await using lock = await at('ann').cluster.lock('door')
    return lock.fence
  }
  await fenceOf()
  const before = await fenceOf()
  await restore('ann')
  assert.ok((await fenceOf()) > before)
  // A crash between the two moves of a recovery.
  await stop('ann')
  renameSync(join(home('ann'), 'cluster'), join(home('ann'), 'cluster-next'))
  await start('ann')
  assert.deepEqual((await at('ann').cluster.status()).members.voters, ids)
  await at('ann').features.end(clusters)
  assert.equal(existsSync(join(home('ann'), 'cluster')), false)
  await at('ann').cluster.start(ids)
})

test('a restored member that may lie stays out, also after an end', slow, async (t) => {
  const names = ['ann', 'ben', 'cem', 'dan']
  const { at, save, restore, ids } = await homesOf(t, names)
  for (const name of names) await at(name).cluster.start(ids, { tolerates: 'lies' })
  await save('dan')
  await restore('dan')
  await at('dan').features.end(clusters)
  await assert.rejects(at('dan').cluster.start(ids, { tolerates: 'lies' }), /could vote twice/)
})

test('a store moves only to the data of its own cluster', async (t) => {
  const { at, home } = await homesOf(t, ['ann'])
  const { cluster } = at('ann')
  const [first, other] = ['first', 'other'].map((name) => `memory://${name}${home('').length}`)
  await cluster.start([], { at: first })
  await assert.rejects(cluster.start([], { at: other }), /cluster move/)
  await assert.rejects(cluster.move(other as string), /holds no cluster/)
  await cluster.put('key', value)
  await cluster.move(`${first}/again`)
  assert.deepEqual((await cluster.get('key'))?.value, value)
  assert.deepEqual(await cluster.leave(), { isRemoved: true })
  assert.equal(cluster.isMember, false)
})

test('members that know each other by certificate alone meet after a restart', slow, async () => {
  await using swarm = await CertifiedSwarm.open()
  const store = memoryStore()
  const [ann, ben] = [await swarm.agent('ann', { store }), await swarm.agent('ben')]
  await ann.agent.connect(ben.agent.addresses[0] as string)
  await eventually(async () => (await store.get('peers.json')) !== undefined)
  await ann.agent.close()
  const certificates = { admission: 'accept', anchors: swarm.anchors, chain: ann.chain } as const
  await using again = await createAgent({ name: 'ann', store, certificates })
  assert.equal((await again.connect(ben.agent.id)).name, 'ben')
})

test(
  'a Byzantine member that restarts without a quorum has its values, and says how it stands',
  slow,
  async (t) => {
    const names = ['ann', 'bob', 'cem', 'dan']
    const { at, stop, start, ids } = await homesOf(t, names)
    await Promise.all(names.map((name) => at(name).cluster.start(ids, { tolerates: 'lies' })))
    for (const key of ['a', 'b', 'c']) await at('ann').cluster.put(key, value)
    const { committed } = await at('ann').cluster.status()
    await stop(...names)
    await start('ann')
    const { cluster, features } = at('ann')
    assert.deepEqual((await cluster.get('c', { isLocal: true }))?.value, value)
    const status = await cluster.status()
    assert.ok(status.committed >= committed)
    assert.equal(status.leader, undefined)
    const quorum = (await features.health()).find(({ check }) => check === 'quorum')
    assert.deepEqual(quorum?.figures, { voters: 4, reachable: 1 })
    assert.ok((await cluster.recover()).entries >= committed)
    assert.deepEqual(await cluster.list(''), ['a', 'b', 'c'])
  },
)

test('so has a member of Raft its last value', slow, async (t) => {
  const names = ['ann', 'bob', 'cem']
  const { at, stop, start, ids } = await homesOf(t, names)
  await Promise.all(names.map((name) => at(name).cluster.start(ids)))
  await at('ann').cluster.put('key', value)
  await stop(...names)
  await start('ann')
  assert.deepEqual((await at('ann').cluster.get('key', { isLocal: true }))?.value, value)
})

test('a vote after a restart names the proposal that was judged', slow, async (t) => {
  const names = ['ann', 'bob', 'cem', 'dan']
  const { at, stop, start, ids } = await homesOf(t, names)
  await Promise.all(names.map((name) => at(name).cluster.start(ids, { tolerates: 'lies' })))
  at('bob')
    .cluster.propose('plan', value, { timeoutMs: 60_000 })
    .catch(() => {})
  await eventually(async () => (await at('ann').cluster.decisions()).size > 0)
  await stop('ann')
  const requests = t.mock.method(StoreMember.prototype, 'do')
  await start('ann')
  at('ann').cluster.judge('plan', () => true)
  const vote = () =>
    requests.mock.calls.map(({ arguments: [one] }) => one).find(({ op }) => op === 'vote')
  await eventually(() => vote() !== undefined)
  assert.equal(typeof (vote() as { of?: number }).of, 'number')
})
