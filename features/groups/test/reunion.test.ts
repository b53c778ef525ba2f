import assert from 'node:assert/strict'
import { test } from 'node:test'
import { deliver, keyPackageOf, team, viewOf } from '@myelin/fixtures/groups/liar'
import { bytes, type Guest, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import { eventually } from '@myelin/testkit'

/** Two halves that hear nothing of each other; what is sent across is lost. */
async function settleApart(room: Room, halves: readonly (readonly Guest[])[]) {
  for (;;) {
    for (const [key, queue] of room.flights) {
      const [from, to] = key.split(' ')
      const isWithin = halves.some((half) =>
        [from, to].every((agent) => half.some((guest) => guest.agent === agent)),
      )
      if (!isWithin) queue.length = 0
    }
    if (!(await room.step())) return
  }
}

test('halves that were apart for hours find where they parted, and come together', {
  tags: ['slow'],
}, async () => {
  const room = new Room()
  const { id, guests } = await room.group(4)
  const [alice, bob, carol, dave] = guests as [Guest, Guest, Guest, Guest]
  const halves = [
    [alice, bob],
    [carol, dave],
  ]
  for (let hour = 0; hour < 3; hour += 1) {
    for (const [first] of halves as [Guest, Guest][]) await groupOf(first, id).update()
    await settleApart(room, halves)
    await room.clock.advance(3_600_000)
  }
  assert.notEqual(groupOf(alice, id).authenticator, groupOf(carol, id).authenticator)
  // The network is whole again; somebody speaks on either side.
  for (let i = 0; i < 8; i += 1) {
    await groupOf(alice, id).send('note', bytes(`a${i}`))
    await groupOf(carol, id).send('note', bytes(`c${i}`))
    await room.reunite()
  }
  const groups = guests.map((guest) => groupOf(guest, id))
  assert.equal(new Set(groups.map(({ authenticator }) => authenticator)).size, 1)
  assert.equal(groups[0]?.members.length, 4)
  const last = async (guest: Guest) => (await read(guest, id)).filter((text) => /[67]$/.test(text))
  assert.deepEqual(await last(bob), ['a6', 'c6', 'a7', 'c7'])
  assert.deepEqual(await last(dave), ['a6', 'c6', 'a7', 'c7'])
})

test('a member that missed a commit comes back by itself', async () => {
  const room = new Room()
  const { id, guests } = await room.group(3)
  const [alice, bob, carol] = guests as [Guest, Guest, Guest]
  await groupOf(alice, id).update()
  await groupOf(alice, id).update()
  room.flights.get(`${alice.agent} ${carol.agent}`)?.splice(0)
  await room.settle()
  // The others delete the first commit, so they cannot pass it on.
  await room.pass(11 * 60_000)
  const back = new Promise((resolve) =>
    groupOf(carol, id).watch((event) => event.kind === 'returned' && resolve(true)),
  )
  await groupOf(bob, id).send('note', bytes('where is carol?'))
  await room.settle()
  assert.deepEqual(groupOf(carol, id).outOfStep, [])
  await room.clock.advance(31_000)
  await eventually(() => groupOf(carol, id).outOfStep.includes(bob.agent))
  await room.until(back)
  await room.settle()
  assert.deepEqual(groupOf(carol, id).outOfStep, [])
  assert.equal(groupOf(bob, id).authenticator, groupOf(carol, id).authenticator)
})

test('a restored member whose first commit has lost comes back by itself', async () => {
  const room = new Room()
  const { id, guests } = await room.group(2)
  const [alice, bob] = guests as [Guest, Guest]
  bob.records.clear()
  await room.restart(bob)
  await groupOf(alice, id).invite(bob.agent)
  await room.settle()
  const [acceptance, joined] = await room.answer(bob, id)
  await deliver(acceptance, alice)
  await groupOf(alice, id).update()
  await room.until(joined)
  await room.reunite(2)
  assert.deepEqual(viewOf(bob, id), viewOf(alice, id))
})

const slow = { tags: ['slow'] }

/** Everybody speaks, and those who cannot read each other compare their branches. */
async function talk(room: Room, id: string, guests: readonly Guest[]): Promise<void> {
  for (let round = 0; round < 6; round += 1) {
    for (const guest of guests) await groupOf(guest, id).send('note', bytes('hello'))
    await room.reunite()
  }
}

test(
  'a member that has missed changes of members and admins follows the proof of a plain member',
  slow,
  async () => {
    const { room, id, alice, bob, dave, mallory } = await team()
    bob.isOnline = false
    const carol = await room.enter()
    await groupOf(alice, id).remove(mallory.agent)
    await room.add(alice, carol, id)
    await groupOf(alice, id).amend({ name: 'den', admins: [carol.agent] })
    await room.settle()
    await groupOf(alice, id).leave()
    await room.reunite()
    await groupOf(carol, id).update()
    await room.settle()
    await room.clock.advance(3_600_000)
    await room.restart(dave)
    room.flights.clear()
    bob.isOnline = true
    await groupOf(dave, id).send('note', bytes('where is bob?'))
    await room.reunite()
    assert.deepEqual(viewOf(bob, id), viewOf(carol, id))
    assert.equal(groupOf(bob, id).members.length, 3)
  },
)

test(
  'the half with a removal stays, whatever the ranks are and although its admin is away',
  slow,
  async () => {
    const { room, id, alice, bob, dave, mallory } = await team()
    await groupOf(dave, id).update()
    await groupOf(alice, id).remove(mallory.agent)
    await settleApart(room, [
      [alice, bob],
      [dave, mallory],
    ])
    await room.clock.advance(3_600_000)
    alice.isOnline = false
    await talk(room, id, [bob, dave])
    assert.deepEqual(viewOf(dave, id), viewOf(bob, id))
    assert.deepEqual(groupOf(dave, id).charter.removed, [mallory.agent])
  },
)

test(
  'if admins of both halves have decided something, all of it holds in the end',
  slow,
  async () => {
    const { room, id, alice, bob, dave, mallory } = await team()
    await groupOf(alice, id).amend({ admins: [alice.agent, dave.agent] })
    await room.settle()
    await groupOf(dave, id).amend({ name: 'den' })
    await groupOf(alice, id).remove(mallory.agent)
    await settleApart(room, [
      [alice, bob],
      [dave, mallory],
    ])
    await room.clock.advance(3_600_000)
    alice.isOnline = false
    await talk(room, id, [bob, dave])
    assert.ok(bob.faults.includes('group_state_held'))
    assert.equal(groupOf(bob, id).members.length, 3)
    alice.isOnline = true
    await talk(room, id, [alice, bob, dave])
    for (const guest of [bob, dave]) assert.deepEqual(viewOf(guest, id), viewOf(alice, id))
    const { name, removed } = groupOf(bob, id).charter
    assert.deepEqual([name, removed, groupOf(bob, id).members.length], ['den', [mallory.agent], 3])
  },
)

test(
  'if the commits are not stored, as by earlier versions, the word of an admin brings a member back',
  slow,
  async () => {
    const { room, id, alice, bob, dave, mallory } = await team()
    const commit = await room.intercept(() => groupOf(alice, id).update())
    for (const guest of [dave, mallory]) await deliver(commit, guest)
    for (const guest of [alice, bob, dave]) {
      for (const key of guest.records.keys())
        if (/\/(step|commit)\//.test(key)) guest.records.delete(key)
      await room.restart(guest)
    }
    room.flights.clear()
    await groupOf(dave, id).send('note', bytes('where is bob?'))
    await room.reunite()
    assert.ok(bob.faults.includes('group_state_unproved'))
    assert.deepEqual(viewOf(bob, id), viewOf(alice, id))
  },
)

test(
  'if plain members of both halves have added agents, the half of the admin stays',
  slow,
  async () => {
    const { room, id, alice, bob, dave, mallory } = await team()
    for (const host of [bob, dave]) {
      const guest = await room.enter()
      guest.isOnline = false
      await groupOf(host, id).change({ kind: 'add', keyPackages: [await keyPackageOf(guest)] })
    }
    await settleApart(room, [
      [alice, bob],
      [dave, mallory],
    ])
    await room.clock.advance(3_600_000)
    const { members } = viewOf(alice, id)
    await talk(room, id, [alice, bob, dave, mallory])
    for (const guest of [bob, dave, mallory]) assert.deepEqual(viewOf(guest, id), viewOf(alice, id))
    assert.deepEqual(viewOf(dave, id).members.slice(0, members.length), members)
  },
)
