import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytes, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import { verifies } from '@myelin/testkit'
import { encodeFrame } from '../src/messages/frame.ts'

test('a removed member learns that it is out, and reads nothing that is said after', async () => {
  verifies('R229')
  const room = new Room()
  const { id, guests } = await room.group(3)
  const [alice, bob, mallory] = guests
  const before = room.sent.length
  await groupOf(alice, id).remove(mallory?.agent ?? ('' as never))
  await room.settle()
  assert.equal(groupOf(mallory, id).isMember, false)
  assert.equal(groupOf(bob, id).members.length, 2)
  await groupOf(bob, id).send('note', bytes('now we can talk'))
  await room.settle()
  // Mallory has recorded everything that went by.
  for (const { from, frame } of room.sent.slice(before)) await mallory?.groups.receive(from, frame)
  assert.deepEqual(await read(mallory, id), [])
  assert.deepEqual(await read(alice, id), ['now we can talk'])
  await assert.rejects(groupOf(mallory, id).send('note', bytes('let me in')), {
    code: 'GROUP_STATE',
  })
})

test('a removal wins against whatever the one removed commits at the same time', async () => {
  for (let round = 0; round < 4; round += 1) {
    const room = new Room()
    const { id, guests } = await room.group(3)
    const [alice, bob, mallory] = guests
    await groupOf(mallory, id).update()
    await groupOf(alice, id).remove(mallory?.agent ?? ('' as never))
    await room.settle()
    assert.equal(groupOf(mallory, id).isMember, false)
    assert.equal(groupOf(bob, id).authenticator, groupOf(alice, id).authenticator)
  }
})

test('only admins remove others, and nobody can make them leave', async () => {
  const room = new Room()
  const { id, guests } = await room.group(3)
  const [alice, bob, carol] = guests
  await assert.rejects(groupOf(bob, id).remove(carol?.agent ?? ('' as never)), {
    code: 'GROUP_FORBIDDEN',
  })
  await assert.rejects(groupOf(alice, id).leave(), { code: 'GROUP_FORBIDDEN' })
  // Bob says that Carol wants to leave, with a signature of his own.
  const departure = room.sent.length
  await groupOf(bob, id).leave()
  const [flight] = room.sent.slice(departure)
  assert.ok(flight)
  const result = await alice?.groups.receive(carol?.agent ?? ('' as never), flight.frame)
  assert.deepEqual(result, { ok: false, fault: 'group_departure_invalid' })
})

test('who leaves is taken out by one of the others', async () => {
  const room = new Room()
  const { id, guests } = await room.group(3)
  const [alice, bob, carol] = guests
  if (alice !== undefined) alice.isOnline = false
  await groupOf(carol, id).leave()
  await room.settle()
  // The first in line is away; the next does it a little later.
  for (let i = 0; i < 4; i += 1) {
    await room.pass(5_000)
    await room.settle()
  }
  assert.equal(groupOf(carol, id).isMember, false)
  if (alice !== undefined) alice.isOnline = true
  await room.settle()
  assert.equal(groupOf(alice, id).members.length, 2)
  assert.equal(groupOf(alice, id).authenticator, groupOf(bob, id).authenticator)
})

test('frames that are poisoned, replayed or of strangers are refused by name and change nothing', async () => {
  const room = new Room()
  const { id, guests } = await room.group(3)
  const [alice, bob, carol] = guests
  const start = room.sent.length
  await groupOf(alice, id).send('note', bytes('once'))
  await groupOf(alice, id).update()
  await room.settle()
  const [message, , commit] = room.sent.slice(start)
  assert.ok(message && commit && alice && bob && carol)
  const { authenticator } = groupOf(bob, id)
  const take = async (frame: Uint8Array) => {
    const result = await bob.groups.receive(alice.agent, frame)
    return result.ok ? 'taken' : result.fault
  }
  assert.equal(await take(message.frame), 'group_message_invalid')
  assert.equal(await take(commit.frame), 'group_commit_known')
  for (let at = 34; at < commit.frame.length; at += Math.ceil(commit.frame.length / 40)) {
    const changed = commit.frame.slice()
    changed[at] = (changed[at] as number) ^ 0x55
    assert.match(await take(changed), /^group_(commit|message|frame)_/)
  }
  assert.equal(await take(message.frame.subarray(0, 20)), 'group_frame_malformed')
  const group = '11'.repeat(16)
  const foreign = encodeFrame({ kind: 'welcome', group, epoch: group, body: bytes('x') })
  assert.equal(await take(foreign), 'group_welcome_foreign')
  const unasked = encodeFrame({ kind: 'state', group: id, epoch: group, body: bytes('xxxx') })
  assert.equal(await take(unasked), 'group_state_unasked')
  assert.equal(groupOf(bob, id).authenticator, authenticator)
  await groupOf(carol, id).send('note', bytes('still here'))
  await room.settle()
  assert.deepEqual(await read(bob, id), ['once', 'still here'])
})
