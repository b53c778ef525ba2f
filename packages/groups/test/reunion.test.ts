import assert from 'node:assert/strict'
import { test } from 'node:test'
import { patientMs } from '@myelin/testkit'
import { bytes, type Guest, groupOf, Room, read } from './room.ts'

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
    await room.settle()
    await room.clock.advance(31_000)
    await new Promise((resolve) => setTimeout(resolve, patientMs(20)))
    await room.settle()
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
  room.flights.get(`${alice.agent} ${carol.agent}`)?.splice(0)
  await room.settle()
  const back = new Promise((resolve) =>
    groupOf(carol, id).watch((event) => event.kind === 'returned' && resolve(true)),
  )
  await groupOf(bob, id).send('note', bytes('where is carol?'))
  await room.settle()
  await room.clock.advance(31_000)
  await room.until(back)
  await room.settle()
  assert.equal(groupOf(bob, id).authenticator, groupOf(carol, id).authenticator)
})
