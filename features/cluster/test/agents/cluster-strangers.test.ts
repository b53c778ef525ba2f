// Whom a member of Raft obeys while it does not know the members of today, in simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger, utf8Encode } from '@myelin/base'
import { CoordinationStore, encodeMessage, type Message, membershipOf } from '@myelin/consensus'
import { meshOf } from '@myelin/fixtures/agents/mesh-scene'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'
import { ClusterFrames } from '../../src/cluster-frames.ts'

const slow = { tags: ['slow'] }
const value = Uint8Array.of(1)

async function scene() {
  const simulation = new Simulation({ seed: 5 })
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem', 'dan'])
  const [ann, ben, cem, dan] = agents as [NodeAgent, NodeAgent, NodeAgent, NodeAgent]
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, 60_000, 'the work')
  const frames = new ClusterFrames({ agent: dan, logger: silentLogger })
  const fromDan = async (message: Message, snapshot?: Uint8Array) => {
    frames.send(message.to, encodeMessage(message), snapshot)
    await simulation.advance(1_000)
  }
  return { simulation, ann, ben, cem, dan, done, fromDan }
}

test('a member that was away follows a leader that was added meanwhile', slow, async () => {
  const { simulation, ann, ben, cem, dan, done } = await scene()
  const founders = [ann, ben, cem]
  await done(
    Promise.all(founders.map(({ cluster }) => cluster.start(founders.map(({ id }) => id)))),
  )
  await done(dan.cluster.start([]))
  for (const other of ['ann', 'ben', 'dan']) simulation.network.partition('cem', other)
  await done(ann.cluster.change([{ kind: 'voter', node: dan.id }]))
  await simulation.advance(3_000)
  await done(ann.cluster.transfer(dan.id))
  await simulation.advance(3_000)
  await done(ann.cluster.put('key', value))
  simulation.network.healAll()
  await simulation.advance(60_000)
  assert.equal(cem.peers().length, 3)
  assert.equal((await ann.cluster.status()).leader, dan.id)
  assert.deepEqual((await cem.cluster.get('key', { isLocal: true }))?.value, value)
})

test('an agent that waits takes no cluster that lacks its sender or itself', slow, async () => {
  const { ann, ben, dan, done, fromDan } = await scene()
  await done(ben.cluster.start([]))
  const envelope = { from: dan.id, to: ben.id, term: 1 }
  const data = Uint8Array.of(0, 0, 0, 0, ...new CoordinationStore().snapshot())
  const change = { changes: [{ kind: 'voter', node: ann.id }], transition: 'auto' } as const
  const entries = [{ term: 1, index: 1, content: { kind: 'members', change } }] as const
  await fromDan({ kind: 'append', ...envelope, before: { term: 0, index: 0 }, entries, commit: 1 })
  for (const voters of [[ann.id, ben.id], [dan.id]]) {
    const snapshot = { term: 1, index: 9, members: membershipOf(voters) }
    await fromDan({ kind: 'snapshot', ...envelope, snapshot }, data)
  }
  assert.deepEqual((await ben.cluster.status()).members.voters, [])
})

test('an agent can be added to a cluster whose term a member has driven up', slow, async () => {
  const { simulation, ann, ben, cem, dan, done, fromDan } = await scene()
  await done(Promise.all([ann, ben].map(({ cluster }) => cluster.start([ann.id, ben.id, dan.id]))))
  await done(ann.cluster.put('key', value))
  await fromDan({ kind: 'heartbeat', from: dan.id, to: ann.id, term: 2 ** 32, commit: 0 })
  await done(cem.cluster.start([], { from: [ann.id, ben.id] }))
  await done(ann.cluster.change([{ kind: 'learner', node: cem.id }]))
  await simulation.advance(5_000)
  assert.deepEqual((await cem.cluster.get('key', { isLocal: true }))?.value, value)
})

test('an agent that waits believes only a named member about the leader', slow, async () => {
  const { simulation, ann, ben, cem, dan, done, fromDan } = await scene()
  await done(cem.cluster.start([], { from: [ann.id] }))
  await done(dan.send(cem.id, 'cluster-frame', Uint8Array.of(0xf1, ...utf8Encode(dan.id))))
  await fromDan({ kind: 'heartbeat', from: dan.id, to: cem.id, term: 99, commit: 0 })
  assert.equal((await cem.cluster.status()).term, 0)
  await done(Promise.all([ann, ben].map(({ cluster }) => cluster.start([ann.id, ben.id]))))
  await done(ann.cluster.put('key', value))
  await done(ann.cluster.transfer(ben.id))
  await simulation.advance(3_000)
  await done(ann.cluster.change([{ kind: 'learner', node: cem.id }]))
  await simulation.advance(5_000)
  assert.equal((await cem.cluster.status()).leader, ben.id)
})

test('an agent that names no member does not obey the first of two clusters', slow, async () => {
  const { simulation, ann, ben, dan, done } = await scene()
  for (const { cluster, id } of [ann, dan]) await done(cluster.start([id]))
  await done(ben.cluster.start([]))
  const add = ({ cluster }: NodeAgent) => cluster.change([{ kind: 'voter', node: ben.id }])
  const refused = assert.rejects(add(dan), /not added.*--from/)
  await simulation.advance(5_000)
  // The objection outlasts the session of its author.
  simulation.network.partition('ann', 'ben')
  await simulation.complete(refused, 120_000, 'the refusal')
  assert.deepEqual((await ben.cluster.status()).members.voters, [])
  simulation.network.healAll()
  await simulation.advance(60_000)
  await done(ben.cluster.leave())
  await done(ben.cluster.start([], { from: [ann.id] }))
  await done(add(ann))
})

test('adding an agent that has two clusters in reach fails within seconds', slow, async () => {
  const { simulation, ann, ben, cem, dan, done } = await scene()
  await done(Promise.all([ann, cem].map(({ cluster }) => cluster.start([ann.id, cem.id]))))
  await done(dan.cluster.start([dan.id]))
  await done(ann.cluster.put('key', value))
  await done(ben.cluster.start([]))
  // One of the two is the leader.
  for (const { cluster } of [ann, cem]) {
    const adding = cluster.change([{ kind: 'voter', node: ben.id }])
    await simulation.complete(assert.rejects(adding, /two clusters.*--from/), 5_000, 'the refusal')
    assert.deepEqual((await cluster.status()).members.learners, [])
  }
})
