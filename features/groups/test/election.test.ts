// The members replace a lost admin, and a minority cannot.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytes, type Guest, groupOf, type Room, read } from '@myelin/fixtures/groups/room'
import type { AgentId } from '@myelin/identity'
import { groupLines } from '../src/feature/group-health.ts'
import { adminVoteMs } from '../src/limits.ts'
import { moved, renewable } from './renewable.ts'

/** Returns whether the last vote has made a quorum. */
async function elect(room: Room, candidate: Guest, voters: readonly Guest[]): Promise<boolean> {
  let hasQuorum = false
  for (const voter of voters) {
    ;({ hasQuorum } = await groupOf(voter, 'room').elect(candidate.agent))
    await room.run(0.5)
  }
  return hasQuorum
}

const adminsAt = (guest: Guest): readonly AgentId[] => groupOf(guest, 'room').charter.admins

/** Announces a group with the votes that the member has, whether they suffice or not. */
async function usurp(room: Room, id: string, guest: Guest): Promise<void> {
  const stored = JSON.parse(Buffer.from(guest.records.get('renewals') ?? '').toString())
  const own = await guest.groups.create('mine', { suite: 1 })
  const [[, cast]] = stored.votes
  const forged = groupOf(guest, id).members.map(({ agent }) => ({ ...cast[0], by: agent }))
  const announcement = { group: own.id, suite: 1, votes: [...cast, ...cast, ...forged] }
  await groupOf(guest, id).send('group-successor', bytes(JSON.stringify(announcement)))
  await room.run(1)
}

function hasFollowed({ records }: Guest): boolean {
  return Buffer.from(records.get('renewals') ?? '').includes('"isJoined"')
}

test('most members replace a lost admin, over restarts and with one of them away', async () => {
  const { room, id, ann, bob, dia, eve, fay } = await renewable(5)
  const line = groupLines(bob.groups, bob.agent, 0).find(({ check }) => check === 'admin')
  assert.match(line?.says ?? '', /has one admin.*myelin group elect/)
  ann.isOnline = false
  fay.isOnline = false
  assert.equal(await elect(room, bob, [bob, dia]), false)
  await room.restart(bob)
  assert.equal(await elect(room, bob, [eve]), true)
  await moved(room, groupOf(bob, 'room').id, [dia, eve])
  await groupOf(dia, id).send('note', bytes('one'))
  fay.isOnline = true
  await moved(room, groupOf(bob, 'room').id, [fay])
  assert.deepEqual([adminsAt(fay), await read(fay, 'room')], [[bob.agent], ['one']])
  await groupOf(bob, id).remove(eve.agent)
  await room.run(1)
  assert.deepEqual([groupOf(eve, id).isMember, groupOf(fay, 'room').members.length], [false, 3])
})

test('an admin that returns learns that it was replaced, and can be invited', async () => {
  const { room, id, ann, bob, dia } = await renewable(3)
  ann.isOnline = false
  await elect(room, bob, [dia, bob])
  const next = groupOf(bob, 'room')
  await moved(room, next.id, [dia])
  await groupOf(ann, id).send('note', bytes('still here'))
  await groupOf(dia, id).send('note', bytes('without her'))
  ann.isOnline = true
  await room.run(1)
  assert.deepEqual([groupOf(ann, id).isMember, await read(ann, id)], [false, []])
  assert.deepEqual(await read(bob, 'room'), ['without her'])
  await room.add(bob, ann, next.id)
  assert.deepEqual([groupOf(ann, 'room').id, groupOf(ann, 'room').isAdmin], [next.id, false])
})

test('a minority is not followed, with repeated or forged votes', async () => {
  const { room, id, ann, bob, dia, eve, fay } = await renewable(5)
  assert.equal(await elect(room, bob, [bob, dia]), false)
  await usurp(room, id, bob)
  assert.deepEqual([ann, eve, fay].map(hasFollowed), [false, false, false])
})

test('a member cannot invite its own majority', async () => {
  const { room, id, ann, bob, dia, eve } = await renewable(4)
  const puppets = [await room.enter(), await room.enter(), await room.enter()]
  for (const puppet of puppets) await room.add(bob, puppet, id)
  await room.restart(dia)
  assert.equal(await elect(room, bob, [...puppets, bob]), false)
  await usurp(room, id, bob)
  assert.deepEqual([ann, dia, eve].map(hasFollowed), [false, false, false])
})

test('the first member that has moved to a renewed group cannot decide alone', async () => {
  const { room, id, ann, bob, dia, eve } = await renewable(4)
  for (const guest of [dia, eve]) guest.isOnline = false
  await moved(room, (await ann.groups.renew(groupOf(ann, id))).id, [bob])
  ann.isOnline = false
  assert.equal(await elect(room, bob, [bob]), false)
  for (const guest of [dia, eve]) guest.isOnline = true
  room.flights.delete(`${ann.agent} ${eve.agent}`)
  await room.run(3)
  await elect(room, bob, [dia])
  await moved(room, groupOf(bob, 'room').id, [dia, eve])
  assert.deepEqual(adminsAt(eve), [bob.agent])
})

test('a vote ends after a week or with the next one, and a candidate has to agree', async () => {
  const { room, ann, bob, dia, eve } = await renewable(4)
  assert.equal(await elect(room, bob, [dia, eve]), false)
  await elect(room, ann, [eve])
  room.clock.skew(adminVoteMs)
  assert.equal(await elect(room, bob, [bob]), false)
  await elect(room, eve, [dia])
  assert.deepEqual(adminsAt(bob), [ann.agent])
  await assert.rejects(groupOf(bob, 'room').elect((await room.enter()).agent), {
    code: 'GROUP_UNKNOWN',
  })
})

test('the one remaining member of two becomes the admin', async () => {
  const { room, ann, bob } = await renewable(2)
  ann.isOnline = false
  assert.deepEqual([await elect(room, bob, [bob]), adminsAt(bob)], [true, [bob.agent]])
})

test('an admin that is there does not give way to the other member of two', async () => {
  const { room, id, ann, bob } = await renewable(2)
  await elect(room, bob, [bob])
  await room.run(3)
  assert.deepEqual([groupOf(ann, id).isMember, adminsAt(ann)], [true, [ann.agent]])
})

test('members that no admin has added decide nothing, also if there are no others', async () => {
  const { room, id, ann, bob } = await renewable(2)
  const puppets = [await room.enter(), await room.enter()]
  for (const puppet of puppets) await room.add(bob, puppet, id)
  await groupOf(ann, id).remove(bob.agent)
  await room.run(1)
  await elect(room, puppets[0] as Guest, puppets)
  await room.run(3)
  assert.deepEqual([groupOf(ann, id).isMember, hasFollowed(ann)], [true, false])
})
