// What keeps a cluster from getting stuck. The simulation has found each of these cases.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import {
  lostReplica,
  type Membership,
  type Message,
  membershipOf,
  noMembers,
  RaftNode,
  type RaftOptions,
  type ReadState,
  type SavedReplica,
  type SavedState,
} from '../src/index.ts'

verifies('R043', 'R045')

const abc = membershipOf(['a', 'b', 'c'])

function nodeOf(
  id: string,
  members: Membership,
  { index = 5, term = 1, entries = [] as SavedState['entries'] } = {},
  options: Partial<RaftOptions> = {},
): RaftNode {
  return new RaftNode({
    id,
    saved: {
      hardState: { term, vote: undefined, commit: index },
      snapshot: { term: index > 0 ? 1 : 0, index, members },
      entries,
    },
    options: { preVote: false, checkQuorum: false, ...options },
    random: () => 0,
  })
}

const savedOf = ({ snapshot, ...rest }: SavedReplica): SavedState => ({
  ...rest,
  snapshot: snapshot.mark,
})

/** Does what the node asks for, and returns what it has sent and read. */
function settle(raft: RaftNode): { readonly sent: Message[]; readonly reads: ReadState[] } {
  const sent: Message[] = []
  const reads: ReadState[] = []
  while (raft.hasReady) {
    const ready = raft.ready()
    raft.saved(ready)
    sent.push(...ready.messages, ...ready.afterSave.filter(({ to }) => to !== raft.id))
    reads.push(...ready.reads)
    for (const { index, content } of ready.committed) {
      if (content.kind === 'members') raft.changeMembers(content.change)
      raft.applied(index)
    }
  }
  return { sent, reads }
}

const committed = { term: 1, index: 5 }

/** A leader in term 2, with the vote of `b`. */
function leaderOf(members: Membership, options: Partial<RaftOptions> = {}): RaftNode {
  const raft = nodeOf('a', members, {}, options)
  raft.campaign()
  settle(raft)
  const answer = { kind: 'vote-answer', isRejected: false, committed } as const
  raft.step({ ...answer, from: 'b', to: 'a', term: 2 })
  assert.equal(raft.role, 'leader')
  return raft
}

test('a node that has lost its log promises nothing before it has what was decided since', () => {
  const raft = new RaftNode({ id: 'c', saved: savedOf(lostReplica()), random: () => 0.5 })
  const vote = { kind: 'vote', to: 'c', term: 3, last: committed, isTransfer: true } as const
  raft.step({ ...vote, from: 'b' })
  const [refusal] = settle(raft).sent
  assert.ok(refusal?.kind === 'vote-answer' && refusal.isRejected)
  const snapshot = { term: 1, index: 5, members: abc }
  const from = { from: 'a', to: 'c', term: 3 } as const
  raft.step({ ...from, kind: 'snapshot', snapshot })
  const [lost] = settle(raft).sent
  assert.ok(lost?.kind === 'lost' && lost.index === 5)
  // An answer to an earlier start of it says nothing.
  raft.step({ ...from, kind: 'regained', life: 'another' })
  assert.equal(raft.isRecovering, true)
  raft.step({ ...from, kind: 'regained', life: lost.life })
  assert.equal(raft.isRecovering, false)
  // It may have voted in this term.
  raft.forgetLeader()
  raft.step({ ...vote, from: 'b' })
  const [again] = settle(raft).sent
  assert.ok(again?.kind === 'vote-answer' && again.isRejected)
  raft.step({ ...vote, from: 'b', term: 4 })
  const [next] = settle(raft).sent
  assert.ok(next?.kind === 'vote-answer' && !next.isRejected)
})

test('a leader does not count a node that has lost its log', () => {
  const raft = leaderOf(abc)
  const from = { from: 'b', to: 'a', term: 2 } as const
  raft.step({ ...from, kind: 'append-answer', index: 6 })
  settle(raft)
  assert.equal(raft.log.committed, 6)
  // The entry that was made for it is the seventh.
  raft.step({ ...from, kind: 'lost', life: 'x', index: 0 })
  settle(raft)
  assert.equal(raft.log.last.index, 7)
  raft.step({ ...from, kind: 'lost', life: 'x', index: 7 })
  // What it has said before it lost its log may arrive late.
  raft.step({ ...from, kind: 'append-answer', index: 7 })
  assert.equal(raft.log.committed, 6)
  raft.step({ ...from, from: 'c', kind: 'append-answer', index: 7 })
  assert.equal(raft.log.committed, 7)
  settle(raft)
  raft.step({ ...from, kind: 'lost', life: 'x', index: 7 })
  const { sent } = settle(raft)
  assert.ok(sent.some(({ kind, to }) => kind === 'regained' && to === 'b'))
})

test('a late message from an earlier life of a node does not shut it out again', () => {
  const raft = leaderOf(abc)
  const from = { from: 'b', to: 'a', term: 2 } as const
  raft.step({ ...from, kind: 'lost', life: 'old', index: 0 })
  raft.step({ ...from, kind: 'lost', life: 'new', index: 0 })
  settle(raft)
  raft.step({ ...from, from: 'c', kind: 'append-answer', index: 8 })
  raft.step({ ...from, kind: 'lost', life: 'new', index: 8 })
  assert.ok(settle(raft).sent.some(({ kind }) => kind === 'regained'))
  raft.step({ ...from, kind: 'lost', life: 'old', index: 0 })
  raft.propose([{ kind: 'empty' }])
  settle(raft)
  raft.step({ ...from, kind: 'append-answer', index: 9 })
  assert.equal(raft.log.committed, 9)
})

test('a new node begins with a snapshot from before it was added', () => {
  const raft = nodeOf('d', noMembers, { index: 0, term: 0 })
  const snapshot = { term: 1, index: 5, members: abc }
  raft.step({ kind: 'snapshot', from: 'a', to: 'd', term: 2, snapshot })
  const { sent } = settle(raft)
  assert.deepEqual(sent, [{ kind: 'append-answer', from: 'd', to: 'a', term: 2, index: 5 }])
  assert.deepEqual([raft.log.last, raft.members], [{ term: 1, index: 5 }, abc])
})

test('a snapshot that nobody confirms is sent again', () => {
  const raft = leaderOf(abc, { snapshotTicks: 3 })
  const envelope = { from: 'c', to: 'a', term: 2 } as const
  raft.step({ ...envelope, kind: 'append-answer', index: 5, hint: { term: 0, index: 0 } })
  const snapshots = () => settle(raft).sent.filter(({ kind }) => kind === 'snapshot').length
  assert.equal(snapshots(), 1)
  const counts = [1, 2, 3].map(() => {
    raft.tick()
    raft.step({ ...envelope, kind: 'heartbeat-answer' })
    return snapshots()
  })
  assert.deepEqual(counts, [0, 0, 1])
})

test('a candidate hears from a refusal that the members have changed', () => {
  const change = { changes: [{ kind: 'remove', node: 'a' }], transition: 'auto' } as const
  const entries = [{ term: 1, index: 6, content: { kind: 'members', change } }] as const
  const raft = nodeOf('b', abc, { entries: [...entries] })
  raft.campaign()
  settle(raft)
  assert.deepEqual(raft.members.voters, ['a', 'b', 'c'])
  const answer = {
    kind: 'vote-answer',
    isRejected: true,
    committed: { term: 1, index: 6 },
  } as const
  raft.step({ ...answer, from: 'a', to: 'b', term: 2 })
  settle(raft)
  assert.deepEqual(raft.members.voters, ['b', 'c'])
})

test('a candidate whose term is behind hears the current one', () => {
  const raft = nodeOf('b', abc, { term: 9 })
  const last = { term: 1, index: 5 }
  raft.step({ kind: 'vote', from: 'a', to: 'b', term: 3, last, isTransfer: false })
  const [answer] = settle(raft).sent
  assert.deepEqual([answer?.kind, answer?.term], ['vote-answer', 9])
})

test('leaders and candidates that are removed stop at once', () => {
  const candidate = nodeOf('a', abc)
  candidate.campaign()
  for (const raft of [candidate, leaderOf(abc)]) {
    raft.changeMembers({ changes: [{ kind: 'remove', node: 'a' }], transition: 'auto' })
    assert.equal(raft.role, 'follower')
  }
})

test('a lone voter answers reads, also while its membership is joint, and not before its first commit', () => {
  const raft = nodeOf('a', { ...noMembers, voters: ['a'], outgoing: ['a'] })
  raft.campaign()
  raft.saved(raft.ready())
  assert.equal(raft.role, 'leader')
  raft.read('early')
  const ready = raft.ready()
  assert.deepEqual(ready.reads, [])
  raft.saved(ready)
  assert.deepEqual(settle(raft).reads, [{ read: 'early', index: 6 }])
})
