// A member gets the commits of two branches in the worst order: first the loser's, with a decision
// of an admin, and then the winner's, which remove the member.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytes, type Flight, type Guest, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import type { AgentId } from '@myelin/identity'

type Four = [Guest, Guest, Guest, Guest]

/** Alice and Bob are admins, and Bob's commits win. */
async function twoAdmins(): Promise<{ room: Room; id: string; guests: Four }> {
  let winner: AgentId | undefined
  const room = new Room(({ by, hash }) => Uint8Array.of(by === winner ? 0 : 1, ...hash))
  const { id, guests } = await room.group(4)
  const [alice, bob] = guests as Four
  await groupOf(alice, id).amend({ admins: [alice.agent, bob.agent] })
  await room.settle()
  winner = bob.agent
  return { room, id, guests: guests as Four }
}

async function deliver(flights: readonly Flight[], guests: readonly Guest[]): Promise<void> {
  for (const { from, to, frame } of flights)
    await guests.find(({ agent }) => agent === to)?.groups.receive(from, frame)
}

test('a member learns of its removal on a branch that lacks the decision of another admin', async () => {
  const { room, id, guests } = await twoAdmins()
  const [alice, bob, carol, dave] = guests
  const losing = await room.intercept(() => groupOf(alice, id).remove(carol.agent))
  const winning = await room.intercept(() => groupOf(bob, id).remove(dave.agent))
  await deliver([...losing, ...winning], [carol, dave])
  // Alice repeats her removal in an epoch of which Dave hears nothing.
  await deliver(losing, [bob])
  await deliver(winning, [alice])
  await room.settle()
  assert.equal(groupOf(alice, id).authenticator, groupOf(bob, id).authenticator)
  assert.equal(groupOf(bob, id).members.length, 2)
  assert.equal(groupOf(carol, id).isMember, false)
  assert.equal(groupOf(dave, id).isMember, false)

  await groupOf(bob, id).send('note', bytes('between us'))
  for (const { from, frame } of [...room.sent]) await dave.groups.receive(from, frame)
  assert.deepEqual(await read(dave, id), [])
  assert.equal(groupOf(dave, id).isMember, false)
})

test('a former admin removes nobody with commits on an epoch in which it was one', async () => {
  const { room, id, guests } = await twoAdmins()
  const [alice, bob, , dave] = guests
  const earlier = await room.twin(bob)
  await groupOf(alice, id).amend({ admins: [alice.agent] })
  await room.settle()
  await groupOf(earlier, id).remove(dave.agent)
  await room.settle()
  assert.equal(groupOf(dave, id).isMember, true)
  assert.equal(groupOf(dave, id).authenticator, groupOf(alice, id).authenticator)
})

test('a member that is an admin only on a held branch does not end a membership', async () => {
  const { room, id, guests } = await twoAdmins()
  const [alice, bob, carol, dave] = guests
  const losing = await room.intercept(() => groupOf(alice, id).amend({ invites: 'admins' }))
  const admins = [alice.agent, bob.agent, carol.agent]
  const promotion = await room.intercept(() => groupOf(bob, id).amend({ admins }))
  await deliver(promotion, [carol])
  const removal = await room.intercept(() => groupOf(carol, id).remove(dave.agent))
  await deliver([...losing, ...promotion, ...removal], [dave])
  assert.equal(groupOf(dave, id).isMember, true)
})
