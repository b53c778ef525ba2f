// To a program, a renewed group and its successor are one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytes, type Guest, groupOf, type Room, read } from '@myelin/fixtures/groups/room'
import { eventually } from '@myelin/testkit'
import type { Group } from '../src/index.ts'
import { moved, renewable } from './renewable.ts'

function listen(group: Group): string[] {
  const texts: string[] = []
  void (async () => {
    for await (const { payload } of group.messages()) texts.push(Buffer.from(payload).toString())
  })()
  return texts
}

async function say(room: Room, guest: Guest, group: string, text: string): Promise<void> {
  await groupOf(guest, group).send('note', bytes(text))
  await room.settle()
}

test('the name and the running readers pass to the successor, also after a restart', async () => {
  const { room, id, ann, bob, dia } = await renewable(3)
  const [anns, bobs] = [ann, bob].map((guest) => listen(groupOf(guest, id))) as [string[], string[]]
  const events: unknown[] = []
  groupOf(bob, id).watch((event) => void events.push(event))
  await say(room, ann, id, 'unread')
  const next = await ann.groups.renew(groupOf(ann, id), { suite: 3 })
  await moved(room, next.id, [bob, dia])
  await room.restart(dia)
  await say(room, dia, 'room', 'by name')
  await say(room, bob, id, 'by the old handle')
  await eventually(() => anns.length === 2 && bobs.length === 2)
  assert.deepEqual(anns, ['by name', 'by the old handle'])
  assert.deepEqual(bobs, ['unread', 'by name'])
  assert.deepEqual(await read(dia, 'room'), ['unread', 'by the old handle'])
  assert.deepEqual(
    [groupOf(dia, 'room').id, events],
    [next.id, [{ kind: 'renewed', successor: next.id }]],
  )
})

test('a program that reads both groups gets each message once', async () => {
  const { room, id, ann, bob } = await renewable(2)
  const old = listen(groupOf(bob, id))
  const next = await ann.groups.renew(groupOf(ann, id))
  await moved(room, next.id, [bob])
  const fresh = listen(groupOf(bob, next.id))
  await say(room, ann, next.id, 'one')
  await eventually(() => fresh.length === 1)
  assert.deepEqual(old, [])
})

test('a member that is away over two renewals misses nothing, and moves when it is back', async () => {
  const { room, id, ann, bob, dia } = await renewable(3)
  dia.isOnline = false
  room.separate(bob, dia)
  // The MLS library compares keys with the system's clock, so the absence lies in the past.
  room.clock.skew(-10 * 86_400_000)
  await ann.groups.renew(groupOf(ann, id))
  await assert.rejects(groupOf(ann, 'room').leave(), { code: 'GROUP_FORBIDDEN' })
  await say(room, ann, 'room', 'at once')
  const last = await ann.groups.renew(groupOf(ann, id))
  await moved(room, last.id, [bob])
  await say(room, bob, 'room', 'question')
  await say(room, ann, 'room', 'answer')
  room.clock.skew(10 * 86_400_000)
  await room.restart(ann)
  dia.isOnline = true
  await room.run(3)
  await moved(room, last.id, [dia])
  await say(room, ann, 'room', 'welcome')
  assert.deepEqual(await read(dia, 'room'), ['at once', 'question', 'answer', 'welcome'])
  assert.deepEqual(await read(bob, 'room'), ['at once', 'answer', 'welcome'])
})

test('a member whose answer was lost is asked again at its next contact', async () => {
  const { room, id, ann, bob } = await renewable(2)
  room.forbidden.add(`${bob.agent} ${ann.agent}`)
  const next = await ann.groups.renew(groupOf(ann, id))
  await room.settle()
  await room.restart(bob)
  room.forbidden.clear()
  await bob.groups.contact(ann.agent)
  await moved(room, next.id, [bob])
})

for (const when of ['after it has moved', 'while it is away', 'by the renewal'])
  test(`an agent that is removed ${when} is out of both groups`, async () => {
    const { room, id, ann, bob, dia } = await renewable(3)
    dia.isOnline = when === 'after it has moved'
    const removed = when === 'by the renewal' ? [dia.agent] : []
    const next = await ann.groups.renew(groupOf(ann, id), { removed })
    await moved(room, next.id, dia.isOnline ? [bob, dia] : [bob])
    if (removed.length === 0) await groupOf(ann, id).remove(dia.agent)
    await room.settle()
    await say(room, bob, id, 'secret')
    dia.isOnline = true
    await room.run(1)
    assert.deepEqual([await read(dia, 'room'), await read(ann, 'room')], [[], ['secret']])
    for (const name of [id, 'room'])
      await assert.rejects(groupOf(dia, name).send('note', bytes('x')), { code: 'GROUP_STATE' })
  })

test('the old handle invites to the successor, and reaches its new members', async () => {
  const { room, id, ann, bob } = await renewable(2)
  const next = await ann.groups.renew(groupOf(ann, id))
  await moved(room, next.id, [bob])
  const newcomer = await room.enter()
  await groupOf(bob, id).invite(newcomer.agent)
  await room.settle()
  await room.until(newcomer.groups.accept(next.id))
  await say(room, bob, id, 'hello')
  assert.deepEqual(await read(newcomer, 'room'), ['hello'])
})

test('two admins that renew at the same time end in one group', async () => {
  const { room, id, ann, bob, dia } = await renewable(3)
  await groupOf(ann, id).amend({ admins: [ann.agent, bob.agent] })
  await room.settle()
  const both = [await ann.groups.renew(groupOf(ann, id)), await bob.groups.renew(groupOf(bob, id))]
  await moved(room, both.map((group) => group.id).sort()[1] as string, [ann, bob, dia])
  await say(room, dia, 'room', 'one')
  assert.deepEqual([await read(ann, 'room'), await read(bob, id)], [['one'], ['one']])
})

test('forgetting the old group keeps its unread messages, and leaving the new one leaves both', async () => {
  const { room, id, ann, bob, dia } = await renewable(3)
  const next = await ann.groups.renew(groupOf(ann, id))
  await moved(room, next.id, [bob, dia])
  await say(room, ann, id, 'one')
  assert.deepEqual(await read(bob, id), ['one'])
  await say(room, ann, id, 'two')
  await bob.groups.forget(groupOf(bob, id))
  await room.restart(bob)
  assert.deepEqual(await read(bob, 'room'), ['two'])
  await groupOf(dia, 'room').leave()
  await room.run(1)
  assert.deepEqual([groupOf(ann, id).members.length, next.members.length], [2, 2])
})

test('a plain member cannot announce a successor, nor an admin one that another has founded', async () => {
  const { room, id, ann, bob, dia } = await renewable(3)
  const other = await bob.groups.create('other', { suite: 1 })
  const announcement = bytes(JSON.stringify({ group: other.id, suite: 1 }))
  for (const guest of [bob, ann]) await groupOf(guest, id).send('group-successor', announcement)
  await room.run(1)
  await room.add(bob, dia, other.id)
  assert.equal(groupOf(dia, id).successor, undefined)
})

test('a message keeps its attempts when it moves to the successor', async () => {
  const { room, id, ann, bob } = await renewable(2)
  await say(room, ann, id, 'hard')
  for await (const _ of groupOf(bob, id).inbox()) break
  const next = await ann.groups.renew(groupOf(ann, id))
  await moved(room, next.id, [bob])
  using reader = groupOf(bob, next.id).inbox()
  assert.equal((await reader.next())?.attempts, 1)
})
