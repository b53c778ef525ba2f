// A member that offers another state of the group, or commits on an old one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyBytes } from '@myelin/base'
import {
  deliver,
  keyPackageOf,
  lineageOf,
  offer,
  stateOf,
  team,
  viewOf,
} from '@myelin/fixtures/groups/liar'
import { bytes, type Guest, groupOf, read } from '@myelin/fixtures/groups/room'

const slow = { tags: ['slow'] }

test('a member cannot move another into a group of its own with the same id', async () => {
  const { room, id, alice, bob, dave, mallory } = await team()
  await groupOf(alice, id).remove(mallory.agent)
  await room.settle()
  await groupOf(bob, id).send('note', bytes('before'))
  // The notices of the removal leave first.
  await room.reunite()
  const view = viewOf(bob, id)
  const liar = await room.impostor(dave, id, { isOpen: true })
  const keyPackages = [await keyPackageOf(mallory)]
  await room.intercept(() => groupOf(liar, id).change({ kind: 'add', keyPackages }))
  const start = room.sent.length
  const info = await stateOf(room, liar, bob, id)
  assert.equal(await offer(room, { liar, victim: bob, id }, info), 'group_state_unproved')
  await room.restart(bob)
  assert.equal(await offer(room, { liar, victim: bob, id }, info), 'group_state_unproved')
  await room.settle()
  assert.deepEqual(viewOf(bob, id), view)
  assert.ok(room.sent.slice(start).every(({ to }) => to !== mallory.agent))
})

test(
  'invented ranks and epochs do not make an old state count, even one of an admin',
  slow,
  async () => {
    const { room, id, alice, bob, dave, mallory } = await team()
    await groupOf(bob, id).update()
    await room.settle()
    const [own, admins] = [await stateOf(room, dave, bob, id), await stateOf(room, alice, bob, id)]
    await groupOf(alice, id).remove(mallory.agent)
    await room.settle()
    const view = viewOf(bob, id)
    const best = [...lineageOf(bob, id).slice(0, -2), { id: 'cd'.repeat(16), rank: emptyBytes }]
    const pair = { liar: dave, victim: bob, id }
    for (const lineage of [undefined, best]) {
      assert.equal(await offer(room, pair, own, lineage), 'group_state_lesser')
      assert.equal(await offer(room, pair, admins, lineage), 'group_state_malformed')
    }
    assert.deepEqual(viewOf(bob, id), view)
  },
)

test(
  'valid commits on an epoch before a removal do not bring the removed agent back',
  slow,
  async () => {
    const { room, id, alice, bob, dave, mallory } = await team()
    const liar = await room.twin(dave)
    await groupOf(alice, id).remove(mallory.agent)
    await room.settle()
    const view = viewOf(bob, id)
    const commits = await room.intercept(async () => {
      for (let i = 0; i < 4; i += 1) await groupOf(liar, id).update()
    })
    await deliver(commits, bob)
    assert.deepEqual(viewOf(bob, id), view)
    await room.restart(bob)
    await room.clock.advance(3_600_000)
    const info = await stateOf(room, liar, bob, id)
    for (const victim of [alice, bob])
      assert.equal(await offer(room, { liar, victim, id }, info), 'group_state_lesser')
    assert.deepEqual(viewOf(bob, id), view)
  },
)

test(
  'an admin whose removal was outranked makes it again, and only then the others follow',
  slow,
  async () => {
    const { room, id, alice, bob, dave, mallory } = await team()
    const rival = await room.intercept(() => groupOf(dave, id).update())
    await groupOf(alice, id).remove(mallory.agent)
    await room.settle()
    await groupOf(bob, id).send('note', bytes('without her'))
    const start = room.sent.length
    for (const guest of [mallory, bob, alice]) await deliver(rival, guest)
    await room.settle()
    for (const guest of [bob, dave]) assert.deepEqual(viewOf(guest, id), viewOf(alice, id))
    assert.equal(groupOf(bob, id).members.length, 3)
    for (const { from, frame } of room.sent.slice(start)) await mallory.groups.receive(from, frame)
    assert.deepEqual(await read(mallory, id), [])
    assert.deepEqual(await read(dave, id), ['without her'])
  },
)

test(
  'a removed admin changes nothing with its old state, by itself or through a member',
  slow,
  async () => {
    const { room, id, alice, bob, dave, mallory } = await team()
    await groupOf(alice, id).amend({ admins: [alice.agent, mallory.agent] })
    await room.settle()
    const [old, friend] = [await room.twin(mallory), await room.twin(dave)]
    await groupOf(alice, id).remove(mallory.agent)
    await room.settle()
    const view = viewOf(bob, id)
    const coup = await room.intercept(async () => {
      await groupOf(old, id).send('note', bytes('I am still here'))
      await groupOf(old, id).remove(alice.agent)
    })
    for (const guest of [alice, bob, friend]) await deliver(coup, guest)
    assert.equal(groupOf(friend, id).members.length, 3)
    const info = await stateOf(room, friend, bob, id)
    assert.equal(await offer(room, { liar: friend, victim: bob, id }, info), 'group_state_lesser')
    assert.equal(await offer(room, { liar: old, victim: bob, id }, info), 'group_not_a_member')
    for (const guest of [alice, bob]) assert.deepEqual(viewOf(guest, id), view)
    assert.deepEqual(await read(bob, id), [])
  },
)

test('a member cannot add an agent on an epoch before only admins could', slow, async () => {
  const { room, id, alice, bob, dave } = await team()
  const liar = await room.twin(dave)
  await groupOf(alice, id).amend({ invites: 'admins' })
  await room.settle()
  const view = viewOf(alice, id)
  const keyPackages = [await keyPackageOf(await room.enter())]
  const commit = await room.intercept(() => groupOf(liar, id).change({ kind: 'add', keyPackages }))
  for (const guest of [alice, bob]) {
    await deliver(commit, guest)
    assert.deepEqual(viewOf(guest, id), view)
  }
})

test('a message that is sent again is not for members that have joined since', slow, async () => {
  const { room, id, alice, bob, dave } = await team()
  const eve: Guest = await room.enter()
  await groupOf(dave, id).invite(eve.agent)
  await room.settle()
  await groupOf(bob, id).update()
  await groupOf(bob, id).send('note', bytes('among us'))
  const [acceptance, joined] = await room.answer(eve, id)
  await deliver(acceptance, dave)
  await room.until(joined)
  await room.settle()
  assert.deepEqual(viewOf(bob, id), viewOf(eve, id))
  for (const { from, frame } of [...room.sent]) await eve.groups.receive(from, frame)
  assert.deepEqual(await read(eve, id), [])
  for (const guest of [alice, dave]) assert.deepEqual(await read(guest, id), ['among us'])
})

test(
  'a member cannot take another out by adding an agent on an epoch before it came',
  slow,
  async () => {
    const { room, id, alice, bob, dave, mallory } = await team()
    const liar = await room.twin(dave)
    await room.add(bob, await room.enter(), id)
    await room.clock.advance(3_600_000)
    const { members } = viewOf(bob, id)
    const keyPackages = [await keyPackageOf(await room.enter())]
    await room.intercept(() => groupOf(liar, id).change({ kind: 'add', keyPackages }))
    const info = await stateOf(room, liar, bob, id)
    for (const victim of [bob, alice])
      assert.equal(await offer(room, { liar, victim, id }, info), 'group_state_tied')
    await room.reunite()
    assert.equal(await offer(room, { liar, victim: mallory, id }, info), 'group_state_lesser')
    for (const guest of [alice, bob]) assert.deepEqual(viewOf(guest, id).members, members)
  },
)
