// How long a member waits for the primary, and when it gives up a view.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PbftNode } from '../../src/index.ts'
import { type Post, TestCluster } from './cluster.ts'

const suspects = (node: PbftNode) =>
  node.ready().messages.some(({ message }) => message.kind === 'suspect')
const viewsOf = (cluster: TestCluster) => cluster.ids.map((id) => cluster.get(id).node.view)
const without = (id: string) => (post: Post) => ([post.from, post.to].includes(id) ? [] : [post])

test('a primary that has just taken a large request gets the time to pass it on', () => {
  const cluster = new TestCluster()
  cluster.run(50)
  const { node } = cluster.get('b')
  assert.equal(node.primary, 'a')
  // The request fills the link, and the reports of the primary wait behind its proposal.
  cluster.deliver = () => []
  node.propose(new Uint8Array(1_000_000))
  cluster.run()
  for (let tick = 0; tick < 350; tick += 1) node.tick(['a'])
  for (let tick = 0; tick < 40; tick += 1) node.tick()
  assert.equal(suspects(node), false)
  // One that stays silent is still suspected.
  for (let tick = 0; tick < 40; tick += 1) node.tick()
  assert.equal(suspects(node), true)
})

test('a member that was cut off with a request votes again when it is back', () => {
  const cluster = new TestCluster()
  cluster.deliver = without('b')
  cluster.get('b').node.propose(Uint8Array.of(1))
  cluster.run(100)
  // The others now need its vote.
  cluster.deliver = without('d')
  cluster.run(100)
  assert.deepEqual(viewsOf(cluster), [0, 0, 0, 0])
  assert.deepEqual(cluster.get('c').journal.commands, [1])
})

test('one member cannot replace the primary, and suspicions far apart do not add up', () => {
  const cluster = new TestCluster()
  const { node } = cluster.get('d')
  const suspect = { kind: 'suspect', view: 0 } as const
  for (const from of ['b', 'b', 'x']) node.step(from, suspect)
  cluster.run(20)
  node.step('c', suspect)
  assert.equal(node.step('b', { ...suspect, view: 1 }), 'pbft_wrong_view')
  assert.equal(node.view, 0)
  node.step('b', suspect)
  assert.equal(node.view, 1)
})

test('the view change of one member counts beside the suspicion of another', () => {
  const cluster = new TestCluster()
  cluster.deliver = (post) => (post.message.kind === 'suspect' ? [] : without('a')(post))
  // Only d gives up the view.
  for (const from of ['a', 'b']) cluster.get('d').node.step(from, { kind: 'suspect', view: 0 })
  cluster.run(10)
  assert.deepEqual(viewsOf(cluster), [0, 0, 0, 1])
  cluster.get('c').node.propose(Uint8Array.of(1))
  cluster.run(40)
  assert.deepEqual(cluster.get('d').journal.commands, [1])
})

/** After 100 batches, a is gone, and d waits for a new view that is still on its way. */
function awaitingNewView() {
  const cluster = new TestCluster()
  for (let turn = 0; turn < 100; turn += 1) {
    cluster.get('b').node.propose(Uint8Array.of(1))
    cluster.run()
  }
  const held: Post[] = []
  cluster.deliver = (post) => {
    if (post.to === 'd' && post.from !== 'a') held.push(post)
    return post.message.kind === 'new-view' ? [] : without('a')(post)
  }
  cluster.get('b').node.propose(Uint8Array.of(2))
  cluster.run(25)
  const hand = (kind: string) => {
    for (const { from, message } of held)
      if (message.kind === kind) cluster.get('d').node.step(from, message)
  }
  const transfer = (ticks: number) => {
    for (let tick = 0; tick < ticks; tick += 1) cluster.get('d').node.tick(['b'])
  }
  return { cluster, hand, transfer }
}

test('a member that restarts during a view change waits for the proofs, but not forever', () => {
  const { cluster, hand, transfer } = awaitingNewView()
  cluster.start('d')
  cluster.run()
  hand('view-change')
  transfer(100)
  assert.equal(cluster.get('d').node.view, 1)
  transfer(200)
  assert.equal(cluster.get('d').node.view, 2)
})

test('a new primary gets the time for its proofs, however long the request has waited', () => {
  const { cluster, hand, transfer } = awaitingNewView()
  transfer(210)
  hand('new-view')
  transfer(100)
  assert.equal(cluster.get('d').node.primary, 'b')
  assert.equal(suspects(cluster.get('d').node), false)
})
