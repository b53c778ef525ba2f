import assert from 'node:assert/strict'
import { test } from 'node:test'
import { groupOf, Room } from '@myelin/fixtures/groups/room'
import { eventually, verifies } from '@myelin/testkit'
import { countVotes, decodeAlert, decodeTally, encodeBallot } from '../src/index.ts'

test('members vote, and all have the same result with the signature of each voter', async () => {
  verifies('R295')
  const room = new Room()
  const { id, guests } = await room.group(4)
  const [alice, bob, carol, dave] = guests
  const decided = guests.map(
    (guest) =>
      new Promise((resolve) =>
        groupOf(guest, id).ballots.watch((event) => {
          if (event.kind === 'decided') resolve(event.ballot.outcome)
        }),
      ),
  )
  const { proposal } = await groupOf(alice, id).ballots.propose('Deploy tonight?')
  await room.settle()
  await groupOf(bob, id).ballots.vote(proposal.id, 'yes')
  await groupOf(carol, id).ballots.vote(proposal.id, 'yes')
  await groupOf(alice, id).ballots.vote(proposal.id, 'no')
  await assert.rejects(groupOf(bob, id).ballots.vote(proposal.id, 'no'), { code: 'GROUP_STATE' })
  await assert.rejects(groupOf(dave, id).ballots.vote(proposal.id, 'maybe'), {
    code: 'GROUP_INPUT',
  })
  await room.settle()
  // Dave has no opinion; the deadline decides.
  await room.clock.advance(300_001)
  const outcomes = await room.until(Promise.all(decided))
  const expected = { counts: [2, 1], winner: 'yes', abstained: 1 }
  assert.deepEqual(outcomes, [expected, expected, expected, expected])

  // Whoever gets the tally can check it without being a member, and sees a changed one.
  const ballot = groupOf(dave, id).ballots.get(proposal.id)
  assert.ok(ballot)
  const tally = decodeTally(encodeBallot({ proposal: ballot.proposal, votes: ballot.votes }))
  assert.ok(tally.ok)
  assert.deepEqual(countVotes(tally.value), { ok: true, value: expected })
  const [first, ...rest] = tally.value.votes
  assert.ok(first)
  const turned = [{ ...first, choice: 1 - first.choice }, ...rest]
  assert.deepEqual(countVotes({ ...tally.value, votes: turned }), {
    ok: false,
    fault: 'group_vote_signature',
  })
  assert.deepEqual(countVotes({ ...tally.value, votes: [first, first] }), {
    ok: false,
    fault: 'group_vote_repeated',
  })
})

test('a vote that everybody has given is decided at once, also after a restart', async () => {
  const room = new Room()
  const { id, guests } = await room.group(2)
  const [alice, bob] = guests
  assert.ok(alice && bob)
  const choices = ['red', 'green']
  const { proposal } = await groupOf(alice, id).ballots.propose('Which?', { choices })
  await room.settle()
  await room.restart(alice)
  await room.restart(bob)
  await groupOf(alice, id).ballots.vote(proposal.id, 'green')
  await groupOf(bob, id).ballots.vote(proposal.id, 'green')
  await eventually(async () => {
    await room.settle()
    return guests.every((guest) => groupOf(guest, id).ballots.get(proposal.id)?.isDecided)
  })
  for (const guest of guests) {
    const ballot = groupOf(guest, id).ballots.get(proposal.id)
    assert.equal(ballot?.isDecided, true)
    assert.equal(ballot?.outcome.winner, 'green')
  }
})

test('an alert comes with its level', async () => {
  const room = new Room()
  const { id, guests } = await room.group(2)
  await groupOf(guests[0], id).alert('critical', 'the cooling has failed')
  await room.settle()
  for await (const { type, payload } of groupOf(guests[1], id).messages()) {
    assert.equal(type, 'group-alert')
    assert.deepEqual(decodeAlert(payload), {
      ok: true,
      value: { level: 'critical', text: 'the cooling has failed' },
    })
    break
  }
})
