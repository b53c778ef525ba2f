import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyBytes } from '@myelin/base'
import { deliver, frameOf } from '@myelin/fixtures/groups/liar'
import { type Guest, groupOf, Room } from '@myelin/fixtures/groups/room'
import { invitationLifetimeMs } from '../src/limits.ts'

async function invited() {
  const room = new Room()
  const { id, guests } = await room.group(1)
  const [alice, bob] = [guests[0] as Guest, await room.enter()]
  await groupOf(alice, id).invite(bob.agent)
  await room.settle()
  return { room, id, alice, bob }
}

test('only its sender can withdraw an invitation, and can invite again', async () => {
  const { room, id, alice, bob } = await invited()
  await bob.groups.receive((await room.enter()).agent, frameOf('withdrawal', id, emptyBytes))
  assert.equal(bob.groups.invitations().length, 1)
  await groupOf(alice, id).withdraw(bob.agent)
  await room.settle()
  await room.restart(bob)
  assert.deepEqual(bob.groups.invitations(), [])
  await room.add(alice, bob, id)
  await assert.rejects(groupOf(alice, id).withdraw(bob.agent), /myelin group remove/)
})

test('an acceptance that crosses the withdrawal fails, also after a restart', async () => {
  const { room, id, alice, bob } = await invited()
  const [acceptance, joined] = await room.answer(bob, id)
  await groupOf(alice, id).withdraw(bob.agent)
  await room.restart(alice)
  assert.deepEqual(await deliver(acceptance, alice), ['group_invitation_unknown'])
  await assert.rejects(room.until(joined), { code: 'GROUP_FORBIDDEN' })
})

test('an agent that never answers its invitation is forgotten', async () => {
  const { room, alice, bob } = await invited()
  const isKnown = () =>
    [...alice.records.values()].some((one) => Buffer.from(one).includes(bob.agent))
  assert.ok(isKnown())
  room.clock.skew(invitationLifetimeMs)
  await alice.groups.review()
  assert.ok(!isKnown())
})
