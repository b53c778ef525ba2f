import assert from 'node:assert/strict'
import { test } from 'node:test'
import { groupOf, Room } from '@myelin/fixtures/groups/room'
import { eventually } from '@myelin/testkit'

test('nobody is added without a yes', async () => {
  const room = new Room()
  const [alice, bob] = [await room.enter(), await room.enter()]
  const group = await alice.groups.create('room', { suite: 3 })
  await group.invite(bob.agent, { text: 'come in' })
  await room.settle()
  const [invitation] = bob.groups.invitations()
  assert.equal(invitation?.text, 'come in')
  assert.equal(invitation?.from, alice.agent)
  assert.deepEqual(bob.groups.list(), [])
  assert.equal(group.members.length, 1)
  await bob.groups.decline(group.id)
  await room.settle()
  assert.equal(group.members.length, 1)
  await assert.rejects(bob.groups.accept(group.id), { code: 'GROUP_UNKNOWN' })
})

test('an invitation ends: the yes comes too late on either side', async () => {
  const room = new Room()
  const [alice, bob] = [await room.enter(), await room.enter()]
  const group = await alice.groups.create('room', { suite: 1 })
  await group.invite(bob.agent, { lifetimeMs: 1_000 })
  await room.settle()
  const stop = new AbortController()
  const accepted = bob.groups.accept(group.id, { signal: stop.signal })
  await room.clock.advance(1_001)
  await eventually(async () => {
    await room.settle()
    return alice.faults.length > 0
  })
  assert.deepEqual(alice.faults, ['group_invitation_expired'])
  stop.abort()
  await assert.rejects(accepted, { name: 'AbortError' })
  await group.invite(bob.agent, { lifetimeMs: 1_000 })
  await room.clock.advance(1_001)
  await room.settle()
  assert.deepEqual(bob.faults, ['group_invitation_expired'])
  assert.equal(group.members.length, 1)
})

test('keys count only from the one who was asked', async () => {
  const room = new Room()
  const { id, guests } = await room.group(2)
  const [alice, bob] = guests
  const [carol, mallory] = [await room.enter(), await room.enter()]
  await groupOf(alice, id).invite(carol.agent)
  await room.settle()
  const start = room.sent.length
  carol.groups.accept(id).catch(() => {})
  const acceptance = await eventually(() => room.sent[start])
  assert.ok(alice && bob)
  assert.deepEqual(await alice.groups.receive(mallory.agent, acceptance.frame), {
    ok: false,
    fault: 'group_invitation_unknown',
  })
  assert.deepEqual(await bob.groups.receive(carol.agent, acceptance.frame), {
    ok: false,
    fault: 'group_invitation_unknown',
  })
  await room.settle()
  assert.equal(groupOf(carol, id).members.length, 3)
})

test('anybody may come into an open group by a commit of his own, and into no other', async () => {
  const room = new Room()
  const [alice, bob, carol] = [await room.enter(), await room.enter(), await room.enter()]
  const open = await alice.groups.create('market', { suite: 1, isOpen: true })
  const closed = await alice.groups.create('office', { suite: 1 })
  const bobs = await room.until(bob.groups.enter(open.id, alice.agent))
  await room.settle()
  const carols = await room.until(carol.groups.enter(open.id, bob.agent))
  await room.settle()
  const authenticators = [open, bobs, carols].map(({ authenticator }) => authenticator)
  assert.equal(new Set(authenticators).size, 1)
  assert.equal(open.members.length, 3)
  const stop = new AbortController()
  const refused = bob.groups.enter(closed.id, alice.agent, { signal: stop.signal })
  await eventually(async () => {
    await room.settle()
    return alice.faults.length > 0
  })
  assert.deepEqual(alice.faults, ['group_not_a_member'])
  stop.abort()
  await assert.rejects(refused, { name: 'AbortError' })
})
