// An agent that invites, and lies in its invitation or in a later Welcome.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { deliver, frameOf, team, viewOf } from '@myelin/fixtures/groups/liar'
import { type Guest, groupOf, Room } from '@myelin/fixtures/groups/room'
import { encodeInvitation } from '../src/joining/invitation.ts'
import { invitationsMax, invitationsPerAgentMax } from '../src/limits.ts'

const slow = { tags: ['slow'] }

function invitation(group: string, name = 'room', expiresMs = Date.now() + 60_000): Uint8Array {
  const terms = { name, suite: 1, members: 2 ** 32 - 1, expiresMs, text: '' }
  return frameOf('invitation', group, encodeInvitation(terms))
}

test('the member that has invited an agent cannot welcome it to another group afterwards', async () => {
  const room = new Room()
  const { id, guests } = await room.group(2)
  const [alice, dave] = guests as [Guest, Guest]
  const carol = await room.enter()
  await groupOf(dave, id).invite(carol.agent)
  await room.settle()
  const [acceptance, joined] = await room.answer(carol, id)
  await deliver(acceptance, dave)
  await room.until(joined)
  const view = viewOf(carol, id)
  for (const admins of [[dave.agent], [alice.agent]]) {
    const liar = await room.impostor(dave, id)
    await groupOf(liar, id).amend({ admins })
    await room.intercept(() => groupOf(liar, id).invite(carol.agent))
    const welcome = await room.intercept(() => deliver(acceptance, liar))
    assert.deepEqual(await deliver(welcome, carol), ['group_welcome_unproved'])
  }
  assert.deepEqual(viewOf(carol, id), view)
})

test('a Welcome counts once, also after a restart or when the group was forgotten', async () => {
  const room = new Room()
  const { id, guests } = await room.group(2)
  const bob = guests[1] as Guest
  const welcome = room.sent.filter(({ frame }) => frame[1] === 4)
  await room.restart(bob)
  assert.deepEqual(await deliver(welcome, bob), ['group_welcome_known'])
  await bob.groups.forget(groupOf(bob, id))
  assert.deepEqual(await deliver(welcome, bob), ['group_welcome_foreign'])
})

test(
  'a new member follows a second Welcome to a charter that an admin has signed',
  slow,
  async () => {
    const { room, id, alice, bob, mallory } = await team()
    const carol = await room.enter()
    await groupOf(bob, id).invite(carol.agent)
    await room.settle()
    const [acceptance, joined] = await room.answer(carol, id)
    await deliver(acceptance, bob)
    await groupOf(alice, id).remove(mallory.agent)
    await room.until(joined)
    await room.settle()
    assert.deepEqual(viewOf(carol, id), viewOf(alice, id))
  },
)

test(
  'an invitation from before a removal does not undo it, and one from after it does',
  slow,
  async () => {
    const { room, id, alice, bob } = await team()
    const carol = await room.enter()
    await room.intercept(() => groupOf(alice, id).invite(carol.agent))
    await room.add(bob, carol, id)
    await groupOf(alice, id).remove(carol.agent)
    await room.settle()
    await carol.groups.receive(alice.agent, invitation(id))
    const [acceptance] = await room.answer(carol, id)
    assert.deepEqual(await deliver(acceptance, alice), ['group_newcomer_refused'])
    await room.add(alice, carol, id)
    assert.deepEqual(viewOf(carol, id), viewOf(bob, id))
  },
)

test('the invitation of a stranger takes the place of no other, and of no group', async () => {
  const room = new Room()
  const [alice, bob, eve] = [await room.enter(), await room.enter(), await room.enter()]
  const { id } = await alice.groups.create('room', { suite: 1 })
  await groupOf(alice, id).invite(bob.agent)
  await room.settle()
  await bob.groups.receive(eve.agent, invitation(id))
  await room.restart(bob)
  assert.deepEqual(
    bob.groups.invitations().map(({ from }) => from),
    [alice.agent, eve.agent],
  )
  await room.until(bob.groups.accept('room'))
  assert.deepEqual(viewOf(bob, id), viewOf(alice, id))
  await bob.groups.receive(eve.agent, invitation(id))
  assert.deepEqual(bob.groups.invitations(), [])
  await bob.groups.receive(eve.agent, invitation('ee'.repeat(16)))
  await assert.rejects(bob.groups.accept('room', { signal: AbortSignal.abort() }), {
    code: 'GROUP_INPUT',
  })
})

test(
  'invitations are bounded in time and number, and a few agents cannot take all places',
  slow,
  async () => {
    const room = new Room()
    const bob = await room.enter()
    const idOf = (number: number): string => number.toString(16).padStart(32, '0')
    for (let n = 0; n < invitationsMax; ) {
      const { agent } = await room.enter()
      for (let i = 0; i < invitationsPerAgentMax; i += 1, n += 1)
        await bob.groups.receive(agent, invitation(idOf(n), 'spam', Number.MAX_SAFE_INTEGER))
    }
    const alice = await room.enter()
    assert.ok((await bob.groups.receive(alice.agent, invitation(idOf(999)))).ok)
    assert.equal(bob.groups.invitations().length, invitationsMax)
    for (const { expiresMs } of bob.groups.invitations())
      assert.ok(new Date(expiresMs).toISOString())
  },
)
