// Properties of the parts of Raft, for any input.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import * as fc from 'fast-check'
import {
  changeMembership,
  committedIndex,
  type Entry,
  type EntryContent,
  type MemberChange,
  type MembersChange,
  type Membership,
  type Message,
  membershipOf,
  nodesOf,
  noMembers,
  RaftNode,
  voteOutcome,
} from '../src/index.ts'
import { RaftLog } from '../src/raft/log.ts'

verifies('R043')

const names = ['a', 'b', 'c', 'd', 'e']
const node = fc.constantFrom(...names)
const nodes = fc.uniqueArray(node, { minLength: 1 })
const change: fc.Arbitrary<MemberChange> = fc.record({
  kind: fc.constantFrom('voter', 'learner', 'remove', 'update'),
  node,
})
const membersChange: fc.Arbitrary<MembersChange> = fc.record({
  changes: fc.array(change, { maxLength: 4 }),
  transition: fc.constantFrom('auto', 'joint', 'explicit'),
})

const isMajority = (part: readonly string[], all: readonly string[]) =>
  2 * all.filter((one) => part.includes(one)).length > all.length

test('an index is committed if a majority of each side has it, and no higher one is', async () => {
  await fc.assert(
    fc.property(nodes, fc.subarray(names), fc.array(fc.nat(9), { minLength: 5 }), (...given) => {
      const [voters, outgoing, values] = given
      const indexOf = (one: string) => values[names.indexOf(one)] as number
      const isCommitted = (index: number) =>
        [voters, outgoing].every(
          (side) =>
            side.length === 0 ||
            isMajority(
              side.filter((one) => indexOf(one) >= index),
              side,
            ),
        )
      const expected = Math.max(...Array.from({ length: 10 }, (_, i) => i).filter(isCommitted))
      assert.equal(committedIndex({ voters, outgoing }, indexOf), expected)
    }),
  )
})

test('a vote is pending as long as the missing voices can decide it either way', async () => {
  const votes = fc.array(fc.constantFrom(true, false, undefined), { minLength: 5, maxLength: 5 })
  await fc.assert(
    fc.property(nodes, fc.subarray(names), votes, (voters, outgoing, given) => {
      const isWon = (missing: boolean) => {
        const yes = names.filter((_, i) => given[i] ?? missing)
        return [voters, outgoing].every((side) => side.length === 0 || isMajority(yes, side))
      }
      const expected = isWon(false) ? 'won' : isWon(true) ? 'pending' : 'lost'
      const outcome = voteOutcome({ voters, outgoing }, (one) => given[names.indexOf(one)])
      assert.equal(outcome, expected)
    }),
  )
})

test('whatever changes: two memberships in a row never decide without a common node', async () => {
  const groups = Array.from({ length: 2 ** names.length }, (_, bits) =>
    names.filter((_name, i) => (bits >> i) % 2 === 1),
  )
  const deciding = (members: Membership) =>
    groups.filter((group) => voteOutcome(members, (one) => group.includes(one)) === 'won')
  await fc.assert(
    fc.property(nodes, fc.array(membersChange, { maxLength: 8 }), (voters, changes) => {
      let members = membershipOf(voters)
      for (const one of changes) {
        const changed = changeMembership(members, one)
        if (!changed.ok) continue
        const after = changed.value
        assert.ok(after.voters.length > 0)
        assert.deepEqual(
          after.learners.filter((learner) =>
            [...after.voters, ...after.outgoing].includes(learner),
          ),
          [],
        )
        for (const group of deciding(members))
          for (const other of deciding(after))
            assert.ok(group.some((member) => other.includes(member)))
        members = after
      }
    }),
  )
})

test('a log that takes entries of a leader equals the leader’s up to the index that it confirms', async () => {
  const terms = fc.array(fc.nat(3), { maxLength: 12 })
  await fc.assert(
    fc.property(terms, terms, terms, fc.nat(12), fc.nat(12), (shared, own, theirs, from, count) => {
      const follower = logOf([shared, own], 0)
      const leader = entriesOf([shared, theirs], 9)
      const before = leader[from - 1] ?? { term: 0, index: 0 }
      const confirmed = follower.merge(before, leader.slice(before.index, before.index + count))
      if (confirmed === undefined) {
        assert.notEqual(follower.termAt(before.index), before.term)
        return
      }
      const same = leader.slice(0, confirmed).map(({ term }) => term)
      assert.deepEqual(
        same.map((_, i) => follower.termAt(i + 1)),
        same,
      )
    }),
  )
})

/** Entries whose terms rise by the given steps. The last part belongs to leaders of its own terms. */
function entriesOf([shared, own]: readonly [number[], number[]], termsAhead: number): Entry[] {
  let term = 1
  const steps = [...shared, ...own.map((step, i) => (i === 0 ? step + 1 + termsAhead : step))]
  return steps.map((step, i) => {
    term += step
    return { term, index: i + 1, content: { kind: 'empty' } }
  })
}

function logOf(parts: readonly [number[], number[]], termsAhead: number): RaftLog {
  return new RaftLog({ term: 0, index: 0, members: noMembers }, entriesOf(parts, termsAhead), 0)
}

const number = fc.oneof(
  { weight: 9, arbitrary: fc.nat(9) },
  { weight: 1, arbitrary: fc.maxSafeNat() },
)
const place = fc.record({ term: number, index: number })
const content: fc.Arbitrary<EntryContent> = fc.oneof(
  fc.constant({ kind: 'empty' } as const),
  fc.record({ kind: fc.constant('data' as const), data: fc.uint8Array({ maxLength: 3 }) }),
  fc.record({ kind: fc.constant('members' as const), change: membersChange }),
)
/** Mostly entries that follow each other, as the log of an honest leader. */
const append = fc
  .record({ before: place, contents: fc.array(content, { maxLength: 4 }), skip: fc.nat(20) })
  .map(({ before, contents, skip }) => ({
    before,
    entries: contents.map((one, i) => ({
      term: before.term,
      index: before.index + 1 + i + (skip === 0 ? 1 : 0),
      content: one,
    })),
  }))
const members = fc.record({
  voters: fc.subarray(names),
  outgoing: fc.subarray(names),
  learners: fc.subarray(names),
  learnersNext: fc.subarray(names),
  isAutomatic: fc.boolean(),
})
const fields = fc.oneof(
  fc.record({
    kind: fc.constantFrom('vote', 'pre-vote'),
    last: place,
    isTransfer: fc.boolean(),
  }),
  fc.record({
    kind: fc.constantFrom('vote-answer', 'pre-vote-answer'),
    isRejected: fc.boolean(),
    committed: place,
  }),
  fc.tuple(append, number).map(([one, commit]) => ({ kind: 'append', ...one, commit })),
  fc.record({ kind: fc.constant('append-answer'), index: number }),
  fc.record({ kind: fc.constant('append-answer'), index: number, hint: place }),
  fc.record({
    kind: fc.constant('snapshot'),
    snapshot: fc.tuple(place, members).map(([at, all]) => ({ ...at, members: all })),
  }),
  fc.record({ kind: fc.constant('heartbeat'), commit: number, read: fc.constantFrom('1', '2') }),
  fc.record({ kind: fc.constant('heartbeat-answer'), read: fc.constantFrom('1', '2') }),
  fc.record({ kind: fc.constant('take-over') }),
  fc.record({ kind: fc.constant('transfer'), node }),
  fc.record({ kind: fc.constant('propose'), contents: fc.array(content, { maxLength: 3 }) }),
  fc.record({ kind: fc.constant('read'), read: fc.constantFrom('x', 'y') }),
  fc.record({ kind: fc.constant('read-answer'), read: fc.constantFrom('x', 'y'), index: number }),
  fc.record({ kind: fc.constant('lost'), life: fc.constantFrom('x', 'y'), index: number }),
  fc.record({ kind: fc.constant('regained'), life: fc.constantFrom('x', 'y') }),
)
const message = fc
  .record({ from: node, term: number, fields })
  .map(({ from, term, fields: rest }) => ({ from, to: 'a', term, ...rest }) as Message)
const event = fc.oneof(
  { weight: 8, arbitrary: message },
  { weight: 2, arbitrary: fc.constantFrom('election', 'tick', 'proposal', 'read') },
)

test('no message of a peer makes a node throw, and what it applies follows without a gap', async () => {
  const voters = fc.constantFrom(['a'], ['a', 'b'], ['a', 'b', 'c'])
  await fc.assert(
    fc.property(
      voters,
      fc.array(event, { maxLength: 60 }),
      fc.boolean(),
      (all, events, preVote) => {
        const raft = new RaftNode({
          id: 'a',
          saved: {
            hardState: { term: 1, vote: undefined, commit: 1 },
            snapshot: { term: 1, index: 1, members: membershipOf(all) },
            entries: [],
          },
          options: { preVote, checkQuorum: preVote, snapshotTicks: 2 },
          random: () => 0.5,
        })
        let applied = 1
        for (const one of events) {
          if (one === 'election') raft.campaign()
          else if (one === 'tick') raft.tick()
          else if (one === 'read') raft.read('mine')
          else if (one === 'proposal') raft.propose([{ kind: 'empty' }])
          else raft.step(one)
          for (let turn = 0; raft.hasReady; turn += 1) {
            assert.ok(turn < 100, 'the node comes to rest')
            const ready = raft.ready()
            if (ready.snapshot !== undefined) {
              applied = ready.snapshot.index
              raft.applied(applied)
            }
            raft.saved(ready)
            for (const entry of ready.committed) {
              applied += 1
              assert.equal(entry.index, applied)
              if (entry.content.kind === 'members') raft.changeMembers(entry.content.change)
              raft.applied(entry.index)
            }
          }
          assert.ok(nodesOf(raft.members).length <= names.length)
        }
      },
    ),
    { numRuns: 2_000 },
  )
})
