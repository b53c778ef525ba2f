import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { type Evidence, type PbftMessage, PbftSigner } from '../../src/index.ts'
import { TestCluster, testKeys } from './cluster.ts'

const members = ['a', 'b', 'c', 'd']
const signerOf = (id: string, cluster = 'test') =>
  new PbftSigner({ id, cluster, members, keys: testKeys(id) })

/** The message with which `a` proposes a batch of its own commands. */
function proposal(sequence: number, commands: readonly number[], view = 0): PbftMessage {
  const a = signerOf('a')
  const batch = commands.map((command) => a.request(command, Uint8Array.of(command)))
  const digest = a.digestOf(batch)
  const { signature } = a.vote({ kind: 'prepare', view, sequence, digest })
  return { kind: 'propose', view, sequence, batch, signature }
}

test('what a member must not say is refused, with a reason that is counted', () => {
  verifies('R042', 'R118')
  const { node } = new TestCluster(4, { batchBytesMax: 100 }).get('b')
  const vote = signerOf('c').vote({ kind: 'prepare', view: 0, sequence: 1, digest: '00' })
  const elsewhere = signerOf('c', 'other').vote(vote)
  const forged = { ...proposal(1, [1]), signature: new Uint8Array(32) } as PbftMessage
  const request = signerOf('a').request(1, new Uint8Array(101))
  const certificate = { ...vote, kind: 'checkpoint', signatures: [vote, vote, vote] } as const
  const refused: readonly [string, PbftMessage, string][] = [
    ['x', proposal(1, [1]), 'pbft_sender_unknown'],
    ['b', proposal(1, [1]), 'pbft_sender_unknown'],
    ['c', proposal(1, [1]), 'pbft_not_primary'],
    ['a', proposal(1, [1], 4), 'pbft_wrong_view'],
    ['a', proposal(257, [1]), 'pbft_outside_window'],
    ['a', forged, 'pbft_signature_invalid'],
    ['a', { kind: 'request', request }, 'pbft_too_large'],
    ['x', { kind: 'request', request: { ...request, client: 'x' } }, 'pbft_client_unknown'],
    ['d', { kind: 'prepare', vote, proposal: undefined }, 'pbft_signature_invalid'],
    ['c', { kind: 'prepare', vote: elsewhere, proposal: undefined }, 'pbft_signature_invalid'],
    ['c', { kind: 'stable', certificate }, 'pbft_certificate_invalid'],
    ['c', { kind: 'batch', sequence: 1, batch: [] }, 'pbft_unasked'],
    ['c', { kind: 'state', sequence: 8, state: new Uint8Array(8) }, 'pbft_unasked'],
  ]
  const counts = new Map<string, number>()
  for (const [from, message, fault] of refused) {
    assert.equal(node.step(from, message), fault, `${from} ${message.kind}`)
    counts.set(fault, (counts.get(fault) ?? 0) + 1)
  }
  assert.deepEqual(new Map(node.faults), counts)
  assert.equal(node.executed, 0)
})

test('two proposals for one place are a proof against their primary, wherever they went', () => {
  verifies('R042', 'R067')
  const cluster = new TestCluster()
  cluster.get('b').node.step('a', proposal(1, [1]))
  cluster.get('c').node.step('a', proposal(1, [2]))
  cluster.run(1)
  const found = cluster.readies.flatMap(({ evidence }) => evidence)
  assert.ok(found.length >= 2, 'b and c know it')
  for (const evidence of found) {
    assert.equal(evidence.first.node, 'a')
    assert.ok(signerOf('d').isEvidence(evidence))
  }
  const [{ first, second }] = found as [Evidence]
  assert.equal(signerOf('d').isEvidence({ first, second: first }), false)
  const forged = { ...second, signature: first.signature }
  assert.equal(signerOf('d').isEvidence({ first, second: forged }), false)
  assert.notEqual(cluster.get('b').node.primary, 'a')
})

test('a member that was restarted does not vote for another batch', () => {
  const cluster = new TestCluster()
  const votes: string[] = []
  cluster.deliver = ({ from, to, message }) => {
    if (from === 'b' && to === 'c' && message.kind === 'prepare') votes.push(message.vote.digest)
    return []
  }
  cluster.get('b').node.step('a', proposal(1, [1]))
  cluster.run()
  cluster.start('b')
  assert.equal(cluster.get('b').node.step('a', proposal(1, [2])), undefined)
  cluster.run(5)
  assert.equal(new Set(votes).size, 1)
})

test('a primary that pads the queue and passes over a request is replaced within 47 seconds', {
  tags: ['slow'],
}, () => {
  const cluster = new TestCluster(4)
  const large = [1e6, 1e6 + 1].map((at) => signerOf('a').request(at, new Uint8Array(700_000)))
  cluster.deliver = (post) => (post.to === 'a' && post.message.kind === 'request' ? [] : [post])
  for (const id of members.slice(1))
    for (const request of large) cluster.get(id).node.step('a', { kind: 'request', request })
  const { node, journal } = cluster.get('b')
  node.propose(Uint8Array.of(7))
  let ticks = 0
  for (; !journal.commands.includes(7) && ticks < 1000; ticks += 1) {
    if (ticks % 10 === 0) cluster.get('a').node.propose(Uint8Array.of(1))
    cluster.run(1)
  }
  assert.ok(ticks > 160 && ticks <= 470, `${ticks}`)
})
