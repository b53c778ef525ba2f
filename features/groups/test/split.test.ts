// Two admins remove each other at the same time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { deliver } from '@myelin/fixtures/groups/liar'
import { type Guest, groupOf, Room } from '@myelin/fixtures/groups/room'
import { groupLines } from '../src/feature/group-health.ts'

async function twoAdmins() {
  const room = new Room()
  const { id, guests } = await room.group(3)
  const [alice, bob, carol] = guests as [Guest, Guest, Guest]
  await groupOf(alice, id).amend({ admins: [alice.agent, bob.agent] })
  await room.settle()
  const warningOf = ({ groups, agent }: Guest) =>
    groupLines(groups, agent, room.clock.wallMs()).find(({ check }) => check === 'split')?.says
  return { room, id, alice, bob, carol, warningOf }
}

for (const minutes of [0, 60])
  test(`each member notices a split whose commits are ${minutes} minutes late`, async () => {
    const { room, id, alice, bob, carol, warningOf } = await twoAdmins()
    const told: string[] = []
    groupOf(carol, id).watch((event) => event.kind === 'split' && told.push(event.by))
    const first = await room.intercept(() => groupOf(alice, id).remove(bob.agent))
    await groupOf(bob, id).remove(alice.agent)
    await deliver(first, carol)
    await room.pass(minutes * 60_000)
    await deliver(first, bob)
    await room.reunite(4)
    await room.restart(carol)
    assert.deepEqual(told, [bob.agent])
    for (const guest of [alice, carol]) assert.ok(warningOf(guest)?.includes(bob.agent))
    assert.ok(warningOf(bob)?.includes(alice.agent))

    await bob.groups.forget(groupOf(bob, id))
    await room.add(alice, bob, id)
    assert.deepEqual([alice, bob, carol].map(warningOf), [undefined, undefined, undefined])
  })

test('a removal that crosses an update, or commits of a plain member, is no split', async () => {
  const { room, id, alice, bob, carol, warningOf } = await twoAdmins()
  for (const { agent } of [bob, carol]) await groupOf(alice, id).remove(agent)
  for (const guest of [bob, carol, carol]) await groupOf(guest, id).update()
  await room.reunite(2)
  assert.equal(warningOf(alice), undefined)
})
