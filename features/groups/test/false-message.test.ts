// Messages and votes whose ids, times and lists are lies.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexDecode } from '@myelin/base'
import { deliver, frameOf, lineageOf, team } from '@myelin/fixtures/groups/liar'
import { bytes, firstIdIs, groupOf, read } from '@myelin/fixtures/groups/room'
import { encodeBallot, type Proposal } from '../src/index.ts'
import { ballotsMax, waitingFramesMax } from '../src/limits.ts'
import { encodeFrame } from '../src/messages/frame.ts'
import { decodeLetter, encodeLetter } from '../src/messages/letter.ts'

const slow = { tags: ['slow'] }

test('a proposer chooses neither the voters nor an early end', slow, async () => {
  const { room, id, alice, bob, dave } = await team()
  const eve = await room.enter()
  const { proposal } = await groupOf(dave, id).ballots.propose('Shall I decide?')
  const all = proposal.voters
  const lies: Partial<Proposal>[] = [
    { voters: [dave.agent] },
    { voters: [...all, eve.agent] },
    { voters: [...all, dave.agent] },
    { deadlineMs: Number.MAX_SAFE_INTEGER },
  ]
  for (const lie of lies) {
    const other = { ...proposal, id: 'aa'.repeat(16), ...lie }
    await groupOf(dave, id).send('group-proposal', encodeBallot(other))
    await groupOf(dave, id).send('group-tally', encodeBallot({ proposal: other, votes: [] }))
  }
  await groupOf(dave, id).send('group-tally', encodeBallot({ proposal, votes: [] }))
  await room.settle()
  await room.restart(alice)
  assert.deepEqual(
    groupOf(alice, id)
      .ballots.list()
      .map(({ isDecided }) => isDecided),
    [false],
  )
  await groupOf(bob, id).ballots.vote(proposal.id, 'no')
  await room.settle()
  await room.clock.advance(300_000)
  const { isDecided, outcome } = groupOf(alice, id).ballots.get(proposal.id) ?? {}
  assert.deepEqual([isDecided, outcome?.winner], [true, 'no'])
})

test('many proposals of one member do not push out that of another', slow, async () => {
  const { room, id, alice, bob, dave, mallory } = await team()
  const { proposal } = await groupOf(alice, id).ballots.propose('Remove Dave?')
  await room.settle()
  alice.isOnline = mallory.isOnline = false
  for (let i = 0; i < ballotsMax; i += 1) {
    const other = { ...proposal, by: dave.agent, id: i.toString(16).padStart(32, '0') }
    await groupOf(dave, id).send('group-proposal', encodeBallot(other))
  }
  await room.settle()
  assert.ok(groupOf(bob, id).ballots.get(proposal.id))
})

test('a member cannot use up the id of a message of another', async () => {
  const { room, id, alice, bob, dave } = await team()
  const taken = await groupOf(alice, id).send('note', bytes('real'))
  const liar = await room.open(dave.keys, dave.records, firstIdIs(taken))
  await deliver(await room.intercept(async () => liar.get(id)?.send('note', bytes('first'))), bob)
  await room.settle()
  assert.deepEqual(await read(bob, id), ['first', 'real'])
})

test('a letter from beyond the end of the calendar is refused', () => {
  const letter = { id: 'aa'.repeat(16), sentMs: 2 ** 53 - 1, type: 'note', payload: bytes('') }
  assert.equal(decodeLetter(encodeLetter(letter)).ok, false)
})

test('frames of a stranger do not push out those that wait for their epoch', slow, async () => {
  const { room, id, alice, bob, dave } = await team()
  const eve = await room.enter()
  const commit = await room.intercept(() => groupOf(alice, id).update())
  await deliver(commit, dave)
  await deliver(await room.intercept(() => groupOf(dave, id).send('note', bytes('early'))), bob)
  const noise = encodeFrame({
    kind: 'message',
    group: id,
    epoch: 'ee'.repeat(16),
    body: bytes('x'),
  })
  for (let i = 0; i < waitingFramesMax; i += 1) await bob.groups.receive(eve.agent, noise)
  await deliver(commit, bob)
  assert.deepEqual(await read(bob, id), ['early'])
  await room.reunite()
  assert.ok(room.sent.every(({ to }) => to !== eve.agent))
})

test('neither a listener that throws nor a question to a removed agent makes a frame throw', async () => {
  const { room, id, alice, bob, mallory } = await team()
  const first = hexDecode(`${lineageOf(mallory, id)[0]?.id}0000`) as Uint8Array
  groupOf(bob, id).watch(() => assert.fail('a fault of the program'))
  await groupOf(alice, id).remove(mallory.agent)
  await room.settle()
  await room.restart(bob)
  assert.equal(groupOf(bob, id).authenticator, groupOf(alice, id).authenticator)
  const answer = await mallory.groups.receive(bob.agent, frameOf('lineage', id, first))
  assert.deepEqual(answer, { ok: false, fault: 'group_not_a_member' })
})
