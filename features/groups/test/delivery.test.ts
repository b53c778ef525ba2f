// A member gets each message that was sent while it was one, or the gap is reported.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteWriter } from '@myelin/base'
import { deliver } from '@myelin/fixtures/groups/liar'
import { bytes, type Guest, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import { groupLines } from '../src/feature/group-health.ts'
import { registryKey } from '../src/group-registry.ts'
import { copiesMax, seenMessagesMax, unconfirmedMs } from '../src/limits.ts'
import { frameKinds } from '../src/messages/frame.ts'

const minuteMs = 60_000

async function three() {
  const room = new Room()
  const { id, guests } = await room.group(3)
  const [alice, bob, carol] = guests as [Guest, Guest, Guest]
  const events: string[] = []
  groupOf(carol, id).watch(({ kind }) => void events.push(kind))
  const say = (guest: Guest, text: string) => groupOf(guest, id).send('note', bytes(text))
  const gapsOf = (guest: Guest) => groupOf(guest, id).gaps.map(({ atMs: _, ...gap }) => gap)
  return { room, id, alice, bob, carol, events, say, gapsOf }
}

test('a commit that stays with its author comes from another member', async () => {
  const { room, id, alice, bob, carol, events, say } = await three()
  room.stalled.add(`${alice.agent} ${carol.agent}`)
  for (const text of ['one', 'two']) {
    await groupOf(alice, id).update()
    await room.settle()
    await say(bob, text)
  }
  await room.restart(bob)
  await room.reunite()
  assert.deepEqual(await read(carol, id), ['one', 'two'])
  assert.deepEqual(events, ['epoch', 'epoch'])
})

test('a member that has to rejoin gets the messages of the epochs that it skips', async () => {
  const { room, id, alice, bob, carol, events, say } = await three()
  for (const _ of [1, 2])
    await deliver(await room.intercept(() => groupOf(alice, id).update()), bob)
  await room.pass(11 * minuteMs)
  await say(bob, 'one')
  await room.restart(bob)
  await room.reunite(3)
  assert.deepEqual(await read(carol, id), ['one'])
  assert.deepEqual(events, ['returned'])
  assert.deepEqual(groupOf(carol, id).outOfStep, [])
})

test('a clock that jumps ahead wipes no keys for late messages', async () => {
  const { room, id, alice, bob, carol, say } = await three()
  const late = await room.intercept(() => say(bob, 'late'))
  await groupOf(alice, id).update()
  await room.settle()
  room.skews.set(carol.agent, 10 * minuteMs)
  await room.pass(0)
  assert.deepEqual(await deliver(late, carol), ['done'])
})

test('a restored member gets what its lost machine had not confirmed', async () => {
  const { room, id, alice, bob, carol, say } = await three()
  await say(bob, 'before')
  await room.reunite()
  carol.records.clear()
  await room.restart(carol)
  await say(bob, 'meanwhile')
  await room.add(alice, carol, id)
  await room.reunite()
  assert.deepEqual(await read(carol, id), ['meanwhile'])
})

test('a restored member that may not write to one member still rejoins the others', async () => {
  const { room, id, alice, bob, carol, say } = await three()
  await groupOf(alice, id).amend({ invites: 'members' })
  await room.settle()
  alice.records.clear()
  await room.restart(alice)
  room.forbidden.add(`${alice.agent} ${bob.agent}`)
  await room.add(carol, alice, id)
  await say(carol, 'back')
  await room.settle()
  assert.equal(groupOf(carol, id).epoch, groupOf(alice, id).epoch)
  assert.deepEqual(await read(alice, id), ['back'])
})

test('a removed member gets nothing that it lacks, even if it is invited again', async () => {
  const { room, id, alice, bob, carol, say } = await three()
  await room.intercept(() => say(bob, 'before'))
  await groupOf(alice, id).remove(carol.agent)
  await room.settle()
  await say(bob, 'meanwhile')
  await room.add(alice, carol, id)
  await say(bob, 'after')
  await room.reunite(2)
  assert.deepEqual(await read(carol, id), ['after'])
  assert.deepEqual(await read(alice, id), ['meanwhile', 'after', 'before'])
})

test('a sender keeps nothing of a message that all members have confirmed', async () => {
  const { room, id, bob, say } = await three()
  const sent = await say(bob, 'one')
  await room.reunite()
  assert.deepEqual(
    [...bob.records.keys()].filter((key) => key.includes(sent)),
    [],
  )
  assert.equal(groupOf(bob, id).unconfirmed, 0)
})

test('a member cannot demand a message more often than it is asked', async () => {
  const { room, bob, carol, say } = await three()
  await room.intercept(() => say(bob, 'one'))
  const question = await room.intercept(() => room.pass(16_000))
  const answer = await room.intercept(() => deliver(question, carol))
  const resent = await room.intercept(() => deliver([...answer, ...answer, ...answer], bob))
  assert.equal(resent.filter(({ frame }) => frame[1] === frameKinds.message).length, 1)
})

test('a message over a rate limit comes again, and a forbidden one is a gap', async () => {
  const { room, id, bob, carol, say, gapsOf } = await three()
  room.hears = () => 'later'
  await say(bob, 'one')
  await room.settle()
  room.hears = () => false
  const gap = { from: bob.agent, to: carol.agent, id: await say(bob, 'two'), reason: 'refused' }
  await room.settle()
  room.hears = undefined
  await room.reunite(2)
  assert.deepEqual(await read(carol, id), ['one'])
  assert.deepEqual(gapsOf(carol), [gap])
  assert.deepEqual(
    gapsOf(bob).filter(({ to }) => to === carol.agent),
    [gap],
  )
})

test('both ends name a lost message whose copy has made room', { tags: ['slow'] }, async () => {
  const { room, id, alice, bob, carol, events, say, gapsOf } = await three()
  const gap = { from: bob.agent, to: carol.agent, id: await say(bob, 'lost'), reason: 'discarded' }
  room.flights.delete(`${bob.agent} ${carol.agent}`)
  for (let i = 0; i <= copiesMax; i += 1) await say(bob, 'more')
  await room.reunite(2)
  assert.deepEqual(events, ['gap'])
  assert.equal(groupOf(carol, id).unread, copiesMax + 1)
  for (const guest of [bob, carol]) await room.restart(guest)
  assert.deepEqual([alice, bob, carol].map(gapsOf), [[], [gap], [gap]])
  const lines = groupLines(carol.groups, carol.agent, room.clock.wallMs())
  assert.equal(lines.find(({ check }) => check === 'gaps')?.state, 'warning')
})

test('a sender gives up a member that stays away, and says so', async () => {
  const { room, id, bob, carol, say, gapsOf } = await three()
  carol.isOnline = false
  const gap = { from: bob.agent, to: carol.agent, id: await say(bob, 'one'), reason: 'unconfirmed' }
  await room.reunite()
  room.clock.skew(unconfirmedMs)
  await room.reunite()
  assert.deepEqual([gapsOf(bob), groupOf(bob, id).unconfirmed], [[gap], 0])
})

test('a sender that has skipped a removal and a new invitation resends nothing', async () => {
  const { room, id, alice, bob, carol, say } = await three()
  bob.isOnline = false
  await groupOf(alice, id).remove(carol.agent)
  await room.settle()
  await room.intercept(() => say(bob, 'meanwhile'))
  await room.add(alice, carol, id)
  await room.pass(11 * minuteMs)
  await room.settle()
  for (const { agent } of [alice, carol]) room.flights.delete(`${agent} ${bob.agent}`)
  bob.isOnline = true
  await say(alice, 'after')
  await room.reunite(8)
  assert.deepEqual(await read(carol, id), ['after'])
  assert.deepEqual(await read(alice, id), ['meanwhile'])
})

test('a sender that has skipped the return of a restored member resends to it', async () => {
  const { room, id, alice, bob, carol, say } = await three()
  bob.isOnline = false
  carol.records.clear()
  await room.restart(carol)
  await room.intercept(() => say(bob, 'meanwhile'))
  await room.add(alice, carol, id)
  await room.pass(11 * minuteMs)
  await room.settle()
  for (const { agent } of [alice, carol]) room.flights.delete(`${agent} ${bob.agent}`)
  bob.isOnline = true
  await say(alice, 'after')
  await room.reunite(8)
  assert.deepEqual(await read(carol, id), ['after', 'meanwhile'])
})

test('a reader whose addition was undone is a gap, and one that has left is none', async () => {
  const { room, id, alice, bob, carol, say, gapsOf } = await three()
  await groupOf(alice, id).amend({ invites: 'members' })
  await room.settle()
  const closing = await room.intercept(() => groupOf(alice, id).amend({ invites: 'admins' }))
  const dave = await room.enter()
  await room.add(bob, dave, id)
  dave.isOnline = false
  room.stalled.add(`${bob.agent} ${carol.agent}`)
  const gap = { from: bob.agent, to: dave.agent, id: await say(bob, 'one'), reason: 'unconfirmed' }
  for (const guest of [bob, carol]) await deliver(closing, guest)
  await groupOf(carol, id).leave()
  await room.reunite(2)
  assert.equal(groupOf(bob, id).members.length, 2)
  await room.restart(bob)
  room.clock.skew(24 * 60 * minuteMs)
  await room.reunite()
  assert.deepEqual([gapsOf(bob), groupOf(bob, id).unconfirmed], [[gap], 0])
})

test('a refusal whose receipt was lost is still a refusal', async () => {
  const { room, bob, carol, say, gapsOf } = await three()
  room.hears = () => false
  await say(bob, 'one')
  await room.settle()
  await room.intercept(() => room.pass(1_500))
  await room.restart(carol)
  await room.reunite(2)
  const reasons = gapsOf(bob).map(({ reason }) => reason)
  assert.deepEqual(reasons, ['refused', 'refused'])
})

for (const version of ['this', 'an earlier'])
  test(`a message whose id ${version} version has forgotten is a gap, not a repeat`, async () => {
    const { room, id, alice, bob, carol, say, gapsOf } = await three()
    const sent = await say(bob, 'once')
    await room.settle()
    await room.intercept(() => room.pass(1_500))
    const key = [...carol.records.keys()].find((name) => name.includes('/seen/')) as string
    const record = (i: number) => new ByteWriter().u53(i).u8(0).u53(1).finish()
    if (version === 'this')
      for (let i = 2; i <= seenMessagesMax; i += 1)
        carol.records.set(key.replace(sent, `${i}`), record(i))
    else {
      for (let i = 1; i <= seenMessagesMax; i += 1) carol.records.set(`${id}/seen/${i}`, bytes(''))
      carol.records.delete(key)
      const list = JSON.parse(Buffer.from(carol.records.get(registryKey) ?? '').toString())
      carol.records.set(registryKey, bytes(JSON.stringify({ ...list, format: undefined })))
    }
    await room.restart(carol)
    await say(alice, 'newest')
    await room.settle()
    await room.restart(carol)
    await room.pass(1)
    await room.intercept(() => say(bob, 'lost'))
    await room.reunite(2)
    assert.deepEqual(await read(carol, id), ['once', 'newest', 'lost'])
    const gap = { from: bob.agent, to: carol.agent, id: sent, reason: 'unconfirmed' }
    assert.deepEqual([gapsOf(bob), groupOf(bob, id).unconfirmed], [[gap], 0])
  })
