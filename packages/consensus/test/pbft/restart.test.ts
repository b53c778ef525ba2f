// What a member has after a restart, before it hears any other.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestCluster } from './cluster.ts'

function decide(cluster: TestCluster, commands: readonly number[]): void {
  for (const command of commands) {
    cluster.get('b').node.propose(Uint8Array.of(command))
    cluster.run()
  }
}

test('a member that restarts alone has executed what it had before', () => {
  const cluster = new TestCluster(4, { checkpointEvery: 4, window: 8 })
  decide(cluster, [1, 2, 3, 4, 5, 6])
  cluster.run(1)
  for (const disk of [cluster.get('b').disk, [...cluster.get('b').node.records()]]) {
    cluster.start('b', disk)
    assert.deepEqual(cluster.get('b').journal.commands, [1, 2, 3, 4, 5, 6])
    cluster.get('b').node.flush()
    assert.deepEqual(cluster.get('b').node.ready().records, [], 'a start alone writes nothing')
  }
})

test('so has one that heard of the batches from others', () => {
  const cluster = new TestCluster()
  cluster.deliver = (post) => (post.to === 'd' && post.message.kind !== 'executed' ? [] : [post])
  decide(cluster, [1, 2])
  cluster.run(60)
  cluster.start('d')
  assert.deepEqual(cluster.get('d').journal.commands, [1, 2])
})

test('a batch that was confirmed just before a crash is prepared, and waits for a recovery', () => {
  const cluster = new TestCluster()
  decide(cluster, [1, 2])
  assert.deepEqual(cluster.get('b').journal.commands, [1, 2])
  cluster.start('b')
  const { node, journal } = cluster.get('b')
  assert.deepEqual([journal.commands, node.prepared], [[1], 2])
  node.executePrepared()
  assert.deepEqual(journal.commands, [1, 2])
})

test('a member that knows of a later checkpoint keeps its own until it has that state', () => {
  const cluster = new TestCluster(4, { checkpointEvery: 4, window: 8 })
  decide(cluster, [1, 2, 3, 4, 5])
  cluster.deliver = (post) => (post.to === 'd' && post.message.kind !== 'checkpoint' ? [] : [post])
  const later = [6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16]
  decide(cluster, later)
  assert.equal(cluster.get('d').node.stable, 16)
  cluster.start('d', [...cluster.get('d').node.records()])
  assert.deepEqual(cluster.get('d').journal.commands, [1, 2, 3, 4, 5])
  cluster.deliver = (post) => [post]
  cluster.run(60)
  assert.deepEqual(cluster.get('d').journal.commands, [1, 2, 3, 4, 5, ...later])
})

test('a prepared batch does not count once a survivor has executed another in its place', () => {
  const cluster = new TestCluster()
  // Only the primary prepares its own request, and is then cut off.
  cluster.deliver = (post) => {
    const { kind } = post.message
    return kind === 'propose' || (kind === 'prepare' && post.to === 'a') ? [post] : []
  }
  const { node } = cluster.get('a')
  node.propose(Uint8Array.of(1))
  cluster.run()
  assert.equal(node.prepared, 1)
  cluster.deliver = (post) => {
    const isOld = post.message.kind === 'prepare' && post.message.vote.view === 0
    return isOld || [post.from, post.to].includes('a') ? [] : [post]
  }
  decide(cluster, [2])
  cluster.run(40)
  assert.deepEqual(cluster.get('b').journal.commands, [2])
  cluster.deliver = (post) => (['ab', 'ba'].includes(post.from + post.to) ? [post] : [])
  cluster.run(10)
  assert.deepEqual([node.prepared, cluster.get('b').node.prepared], [0, 1])
})

test('a faulty member cannot talk a survivor out of a batch that others have confirmed', () => {
  const cluster = new TestCluster()
  cluster.deliver = (post) =>
    post.to === 'c' && ['commit', 'executed'].includes(post.message.kind) ? [] : [post]
  decide(cluster, [1])
  const { node, journal } = cluster.get('c')
  assert.deepEqual([cluster.get('b').journal.commands, journal.commands], [[1], []])
  assert.equal(node.step('d', { kind: 'executed', sequence: 1, batch: [] }), undefined)
  node.executePrepared()
  assert.deepEqual(journal.commands, [1])
})
