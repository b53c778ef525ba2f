// An agent loads clusters and claims only when it needs them, and answers the same before and after.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { createAgent, type NodeAgent } from '@myelin/node'

const isOpen = (agent: NodeAgent, feature: string) =>
  agent.features.list().find(({ name }) => name === feature)?.isOpen

async function pair(t: TestContext): Promise<[NodeAgent, NodeAgent]> {
  const listen = ['/ip4/127.0.0.1/tcp/0']
  const [ann, bob] = [await createAgent({ listen }), await createAgent({ listen })]
  t.after(() => Promise.all([ann.close(), bob.close()]))
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  await bob.sessions.ping(ann.id)
  return [ann, bob]
}

test('judges and watchers open nothing, and get the proposal that opens the feature', async (t) => {
  const [ann, bob] = await pair(t)
  const seen: string[] = []
  using _judge = bob.cluster.judge('plan', () => true)
  using _watch = bob.cluster.watch(({ kind }) => seen.push(kind))
  assert.deepEqual([bob.cluster.isMember, bob.claims.isMember], [false, false])
  assert.deepEqual([isOpen(bob, 'cluster'), isOpen(bob, 'claims')], [false, false])
  using _own = ann.cluster.judge('plan', () => true)
  const { votes } = await ann.cluster.propose('plan', Uint8Array.of(1), { level: 'gossip' })
  assert.deepEqual(votes, { [ann.id]: true, [bob.id]: true })
  assert.deepEqual(seen, ['decision'])
  assert.deepEqual([isOpen(bob, 'cluster'), bob.cluster.isMember], [true, false])
})

test('an agent is a member from the call of start on, and not after a refused one', async (t) => {
  const [ann, bob] = await pair(t)
  const starts = [ann.cluster.start([ann.id]), ann.claims.start([bob.id])]
  assert.deepEqual([ann.cluster.isMember, ann.claims.isMember], [true, true])
  await Promise.all(starts)
  await assert.rejects(bob.cluster.start([], { tolerates: 'lies' }), { code: 'NODE_CLUSTER' })
  await assert.rejects(bob.claims.start([]), { code: 'NODE_CLAIM' })
  assert.deepEqual([bob.cluster.isMember, bob.claims.isMember], [false, false])
})
