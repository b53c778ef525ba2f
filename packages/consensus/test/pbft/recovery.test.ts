import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { PbftSigner } from '../../src/index.ts'
import { TestCluster, testKeys } from './cluster.ts'

const options = { checkpointEvery: 4, window: 8, batchRequestsMax: 1 }

test('members replace a primary that is silent, and what it has decided stays', () => {
  verifies('R093')
  const cluster = new TestCluster()
  cluster.get('b').node.propose(Uint8Array.of(1))
  cluster.run(1)
  cluster.deliver = (post) => (post.from === 'a' ? [] : [post])
  cluster.get('c').node.propose(Uint8Array.of(2))
  cluster.run(60)
  for (const id of ['b', 'c', 'd']) {
    const { node, journal } = cluster.get(id)
    assert.deepEqual(journal.commands, [1, 2])
    assert.equal(node.primary, 'b')
  }
  // The old primary follows the new one when it can be heard again.
  cluster.deliver = (post) => [post]
  cluster.get('a').node.propose(Uint8Array.of(3))
  cluster.run(60)
  assert.deepEqual(cluster.get('a').journal.commands, [1, 2, 3])
})

test('a batch that only one member has seen committed survives the view change', () => {
  verifies('R093')
  const cluster = new TestCluster()
  cluster.deliver = (post) => (post.message.kind === 'commit' && post.to !== 'd' ? [] : [post])
  cluster.get('b').node.propose(Uint8Array.of(1))
  cluster.run()
  assert.deepEqual(cluster.get('d').journal.commands, [1])
  assert.deepEqual(cluster.get('b').journal.commands, [])
  // Now neither the primary nor the one that has executed it can be heard.
  cluster.deliver = (post) => ([post.from, post.to].some((id) => id === 'd') ? [] : [post])
  cluster.get('c').node.propose(Uint8Array.of(2))
  cluster.run(200)
  for (const id of ['a', 'b', 'c']) assert.deepEqual(cluster.get(id).journal.commands, [1, 2])
})

test('a new view repeats what was prepared last, and fills gaps with nothing', () => {
  verifies('R093')
  const members = ['a', 'b', 'c', 'd']
  const signers = members.map((id) => {
    return new PbftSigner({ id, cluster: 'test', members, keys: testKeys(id) })
  })
  const [a, b, c] = signers as [PbftSigner, PbftSigner, PbftSigner]
  const preparedIn = (view: number, sequence: number) => {
    const digest = a.digestOf([a.request(view + 1, Uint8Array.of(view))])
    const statement = { kind: 'prepare', view, sequence, digest } as const
    const signatures = signers.slice(0, 3).map((signer) => signer.vote(statement))
    return { ...statement, signatures }
  }
  const [first, second, later] = [preparedIn(0, 2), preparedIn(1, 2), preparedIn(0, 3)]
  const changes = [
    b.change({ view: 2, stable: undefined, prepared: [second, later] }),
    a.change({ view: 2, stable: undefined, prepared: [first] }),
    c.change({ view: 2, stable: undefined, prepared: [] }),
  ]
  for (const order of [changes, changes.toReversed()]) {
    const cluster = new TestCluster()
    const { node } = cluster.get('d')
    const newView = c.newView({ view: 2, changes: order })
    assert.equal(node.step('c', { kind: 'new-view', newView }), undefined)
    assert.equal(node.primary, 'c')
    const asked = node.ready().messages.flatMap(({ to, message }) => {
      return to === 'c' && message.kind === 'ask-batch' ? [message] : []
    })
    assert.deepEqual(
      asked.map(({ sequence, digest }) => [sequence, digest]),
      [
        [2, second.digest],
        [3, later.digest],
      ],
    )
  }
  const tooFew = c.newView({ view: 2, changes: changes.slice(1) })
  const { node } = new TestCluster().get('d')
  assert.equal(node.step('c', { kind: 'new-view', newView: tooFew }), 'pbft_certificate_invalid')
})

test('a member that was restarted returns to no view that it has given up', () => {
  verifies('R093')
  const cluster = new TestCluster()
  cluster.deliver = (post) => (['request', 'suspect'].includes(post.message.kind) ? [post] : [])
  cluster.get('b').node.propose(Uint8Array.of(1))
  cluster.run(40)
  assert.equal(cluster.get('b').node.view, 1)
  cluster.start('b')
  assert.equal(cluster.get('b').node.view, 1)
  assert.equal(cluster.get('b').node.primary, undefined)
})

test('seven members go on without two primaries in a row', () => {
  verifies('R093')
  const cluster = new TestCluster(7)
  cluster.deliver = (post) => (['a', 'b'].includes(post.from) ? [] : [post])
  cluster.get('g').node.propose(Uint8Array.of(1))
  cluster.run(200)
  assert.deepEqual(cluster.get('g').journal.commands, [1])
  assert.equal(cluster.get('g').node.primary, 'c')
})

test('a member that lags behind takes a state only if others vouch for it', () => {
  verifies('R094')
  const cluster = new TestCluster(4, options)
  cluster.deliver = (post) => (post.to === 'd' ? [] : [post])
  for (let command = 1; command <= 20; command += 1) {
    cluster.get('a').node.propose(Uint8Array.of(command))
    cluster.run(1)
  }
  assert.equal(cluster.get('a').node.stable, 20)
  let states = 0
  cluster.deliver = (post) => {
    const { message } = post
    if (post.to !== 'd' || message.kind !== 'state') return [post]
    states += 1
    if (states > 1) return [post]
    const state = message.state.map((byte) => byte ^ 1)
    return [{ ...post, message: { ...message, state } }]
  }
  cluster.run(60)
  const { node, journal } = cluster.get('d')
  assert.ok(states > 1)
  assert.equal(node.faults.get('pbft_certificate_invalid'), 1)
  assert.deepEqual(journal.commands, cluster.get('a').journal.commands)
  assert.equal(journal.commands.length, 20)
})

test('a state that arrives late still helps, although the others have gone on', () => {
  verifies('R094')
  const cluster = new TestCluster(4, options)
  const late: Parameters<typeof cluster.deliver>[0][] = []
  const work = (from: number, to: number) => {
    for (let command = from; command <= to; command += 1) {
      cluster.get('a').node.propose(Uint8Array.of(command))
      cluster.run(1)
    }
  }
  cluster.deliver = (post) => (post.to === 'd' ? [] : [post])
  work(1, 8)
  cluster.deliver = (post) => {
    if (post.to !== 'd' || post.message.kind !== 'state') return [post]
    late.push(post)
    return []
  }
  cluster.run(60)
  cluster.deliver = (post) => (post.to === 'd' && post.message.kind !== 'stable' ? [] : [post])
  work(9, 16)
  cluster.run(10)
  assert.equal(cluster.get('d').node.stable, 16)
  const [first] = late
  assert.ok(first !== undefined)
  assert.equal(cluster.get('d').node.step(first.from, first.message), undefined)
  assert.equal(cluster.get('d').node.executed, 8)
})

test('a request that is repeated after a checkpoint has its effect once, on every member', () => {
  verifies('R094')
  const cluster = new TestCluster(4, options)
  cluster.get('a').node.propose(Uint8Array.of(9))
  cluster.run()
  const sent = cluster.readies.flatMap(({ afterSave }) => afterSave)
  const request = sent.find(({ message }) => message.kind === 'request')?.message
  assert.ok(request !== undefined)
  for (let command = 1; command <= 7; command += 1) {
    cluster.get('b').node.propose(Uint8Array.of(command))
    cluster.run(1)
  }
  for (const id of cluster.ids) cluster.start(id)
  for (const id of ['b', 'c', 'd']) cluster.get(id).node.step('a', request)
  cluster.run(60)
  for (const id of cluster.ids)
    assert.deepEqual(cluster.get(id).journal.commands, [9, 1, 2, 3, 4, 5, 6, 7])
})

test('a primary that goes on deciding is replaced later, but replaced if it passes over a member', () => {
  const cluster = new TestCluster()
  cluster.deliver = (post) => {
    const { to, message } = post
    const isPassedOver = to === 'a' && message.kind === 'request' && message.request.client === 'd'
    return isPassedOver ? [] : [post]
  }
  const { node, journal } = cluster.get('b')
  cluster.get('d').node.propose(Uint8Array.of(9))
  const decideFor = (ticks: number) => {
    for (let tick = 0; tick < ticks; tick += 1) {
      node.propose(Uint8Array.of(1))
      cluster.run(1)
    }
  }
  // A silent primary would be replaced after 20 ticks.
  decideFor(60)
  assert.deepEqual([node.view, new Set(journal.commands)], [0, new Set([1])])
  decideFor(140)
  assert.equal(node.view, 1)
  assert.ok(journal.commands.includes(9))
})
