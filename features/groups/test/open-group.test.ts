import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytes, type Guest, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import { eventually, patientMs } from '@myelin/testkit'
import { decodeCharter, encodeCharter } from '../src/epochs/charter.ts'
import { removedMax } from '../src/limits.ts'

async function openGroup(count: number) {
  const room = new Room()
  const guests: Guest[] = []
  for (let i = 0; i < count; i += 1) guests.push(await room.enter())
  const [alice, ...others] = guests as [Guest, ...Guest[]]
  const { id } = await alice.groups.create('room', { suite: 1, isOpen: true })
  for (const guest of others) await room.until(guest.groups.enter(id, alice.agent))
  await room.settle()
  return { room, id, guests: guests as [Guest, Guest, Guest] }
}

const forbidden = { code: 'GROUP_FORBIDDEN' }

test('who was removed from an open group does not enter it again, by whomever it asks', async () => {
  const { room, id, guests } = await openGroup(3)
  const [alice, bob, mallory] = guests
  await groupOf(alice, id).remove(mallory.agent)
  await room.settle()
  await mallory.groups.forget(groupOf(mallory, id))
  for (const via of [alice, bob])
    await assert.rejects(room.until(mallory.groups.enter(id, via.agent)), forbidden)
  await groupOf(bob, id).send('note', bytes('said after the removal'))
  await room.settle()
  assert.equal(mallory.groups.get(id), undefined)
  assert.equal(groupOf(bob, id).members.length, 2)
  assert.deepEqual(groupOf(bob, id).charter.removed, [mallory.agent])
  // Strangers still come in, and judge by the same list.
  const carol = await room.enter()
  await room.until(carol.groups.enter(id, bob.agent))
  await room.settle()
  await assert.rejects(room.until(mallory.groups.enter(id, carol.agent)), forbidden)
})

test('with the state of the group from elsewhere, who was removed is refused, and an admin begins a new epoch', async () => {
  const { room, id, guests } = await openGroup(3)
  const [alice, bob, mallory] = guests
  await groupOf(alice, id).remove(mallory.agent)
  await room.settle()
  await mallory.groups.forget(groupOf(mallory, id))
  // What Bob sends to a stranger, Mallory gets hold of, as from a member that does not know the list.
  const carol = await room.enter()
  const asked = carol.groups.enter(id, bob.agent, {
    signal: AbortSignal.timeout(patientMs(60_000)),
  })
  asked.catch(() => {})
  const isState = ({ to }: { readonly to: string }) => to === carol.agent
  await eventually(async () => {
    if (!room.sent.some(isState)) await room.step()
    return room.sent.some(isState)
  })
  const state = room.sent.find(isState)?.frame ?? bytes('')
  carol.isOnline = false
  const entered = mallory.groups.enter(id, bob.agent)
  await mallory.groups.receive(bob.agent, state)
  await entered
  const { epoch } = groupOf(alice, id)
  await room.settle()
  for (const { faults } of [alice, bob]) assert.ok(faults.includes('group_commit_removed'))
  // Members of earlier versions took that commit. One of an admin on the same epoch comes before it, and takes them back.
  await room.pass(1)
  await room.settle()
  assert.equal(groupOf(alice, id).epoch, epoch + 1n)
  assert.equal(groupOf(bob, id).authenticator, groupOf(alice, id).authenticator)
  assert.equal(groupOf(bob, id).members.length, 2)
})

test('an admin lets one in again that was removed, and nobody else does', async () => {
  const { room, id, guests } = await openGroup(3)
  const [alice, bob, mallory] = guests
  await groupOf(alice, id).remove(mallory.agent)
  await room.settle()
  await mallory.groups.forget(groupOf(mallory, id))
  await assert.rejects(groupOf(bob, id).invite(mallory.agent), forbidden)
  await groupOf(alice, id).invite(mallory.agent)
  await room.settle()
  await room.until(mallory.groups.accept(id))
  await room.settle()
  assert.deepEqual(groupOf(bob, id).charter.removed, [])
  assert.equal(groupOf(mallory, id).authenticator, groupOf(bob, id).authenticator)
})

test('who leaves an open group by itself may come back', async () => {
  const { room, id, guests } = await openGroup(3)
  const [alice, , carol] = guests
  await groupOf(carol, id).leave()
  await room.settle()
  await room.pass(1)
  await room.settle()
  assert.equal(groupOf(carol, id).isMember, false)
  await carol.groups.forget(groupOf(carol, id))
  await room.until(carol.groups.enter(id, alice.agent))
  await room.settle()
  assert.equal(groupOf(alice, id).members.length, 3)
})

test('a removed admin is none any more, whatever other admins change at the same time', async () => {
  const { room, id, guests } = await openGroup(3)
  const [alice, bob, mallory] = guests
  await groupOf(alice, id).amend({ admins: guests.map(({ agent }) => agent) })
  await room.settle()
  // Both build on the same epoch; the removal wins, and the other change is made again.
  await groupOf(bob, id).amend({ name: 'den' })
  await groupOf(alice, id).remove(mallory.agent)
  await room.settle()
  for (const guest of [alice, bob]) {
    const { name, admins, removed } = groupOf(guest, id).charter
    assert.equal(name, 'den')
    assert.deepEqual(admins, [alice.agent, bob.agent])
    assert.deepEqual(removed, [mallory.agent])
  }
  await groupOf(bob, id).send('note', bytes('together'))
  await room.settle()
  assert.deepEqual(await read(alice, id), ['together'])
})

test('a group that can remember no more removed agents is closed until an admin shortens the list', {
  tags: ['slow'],
}, async () => {
  const { room, id, guests } = await openGroup(3)
  const [alice, bob, mallory] = guests
  const strangers = Array.from({ length: removedMax - 1 }, () => room.enter())
  const removed = (await Promise.all(strangers)).map(({ agent }) => agent)
  await groupOf(alice, id).amend({ removed })
  await room.settle()
  assert.equal(groupOf(bob, id).charter.isOpen, true)
  await groupOf(alice, id).remove(mallory.agent)
  await room.settle()
  assert.equal(groupOf(bob, id).charter.isOpen, false)
  assert.equal(groupOf(bob, id).charter.removed.length, removedMax)
  await assert.rejects(groupOf(alice, id).amend({ isOpen: true }), { code: 'GROUP_LIMIT' })
  await groupOf(alice, id).amend({ isOpen: true, removed: [mallory.agent] })
  await room.settle()
  assert.deepEqual(groupOf(bob, id).charter.removed, [mallory.agent])
  assert.equal(groupOf(bob, id).charter.isOpen, true)
})

test('a charter without a list is written as earlier versions write it', async () => {
  const { guests } = await openGroup(1)
  const [{ agent }] = guests
  const charter = { name: 'x', admins: [agent], invites: 'members', isOpen: true } as const
  const extensions = encodeCharter({ ...charter, removed: [] })
  assert.deepEqual(
    extensions.map(({ extensionType }) => extensionType),
    [0xf0a1],
  )
  assert.deepEqual(decodeCharter(extensions), { ok: true, value: { ...charter, removed: [] } })
})
