import assert from 'node:assert/strict'
import { test } from 'node:test'
import { concatBytes } from '@myelin/base'
import { bytes, type Guest, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import { deterministicOrder } from '../src/index.ts'

test('who accepts an invitation is in, and all read what each says', async () => {
  const room = new Room()
  const { id, guests } = await room.group(3, {})
  const [alice, bob, carol] = guests
  await groupOf(bob, id).send('note', bytes('hello'))
  await room.settle()
  assert.deepEqual(await read(alice, id), ['hello'])
  assert.deepEqual(await read(carol, id), ['hello'])
  assert.deepEqual(await read(bob, id), [])
  const authenticators = new Set(guests.map((guest) => groupOf(guest, id).authenticator))
  assert.equal(authenticators.size, 1)
  assert.deepEqual(
    guests.flatMap(({ faults }) => faults),
    [],
  )
})

test('two who commit at once end in one epoch, with both changes', async () => {
  const room = new Room()
  const { id, guests } = await room.group(4)
  const [alice, bob, , dave] = guests
  const erin = await room.enter()
  await groupOf(alice, id).remove(dave?.agent ?? ('' as never))
  await groupOf(bob, id).update()
  await groupOf(bob, id).invite(erin.agent)
  await room.settle()
  await room.until(erin.groups.accept(id))
  await room.settle()
  const rest = [...guests.slice(0, 3), erin]
  const states = rest.map((guest) => groupOf(guest, id))
  assert.equal(new Set(states.map(({ authenticator }) => authenticator)).size, 1)
  assert.equal(states[0]?.members.length, 4)
  assert.equal(groupOf(dave, id).isMember, false)
})

test('the same members go on in a group with another cipher suite', async () => {
  const room = new Room()
  const { id, guests } = await room.group(3)
  const [alice, bob, carol] = guests as [Guest, Guest, Guest]
  await assert.rejects(bob.groups.renew(groupOf(bob, id)), { code: 'GROUP_FORBIDDEN' })
  const joined = [bob, carol].map(
    ({ groups }) =>
      new Promise((resolve) => groups.watch((event) => event.kind === 'joined' && resolve(event))),
  )
  const next = await alice.groups.renew(groupOf(alice, id), { suite: 83 })
  await room.until(Promise.all(joined))
  await room.settle()
  assert.deepEqual([next.suite, next.members.length, next.name], [83, 3, 'room'])
  await groupOf(carol, next.id).send('note', bytes('here we are'))
  await room.settle()
  assert.deepEqual(await read(bob, next.id), ['here we are'])
})

test('what a consensus has decided goes before the rule', { tags: ['slow'] }, async () => {
  let winner = ''
  const room = new Room((claim) =>
    concatBytes(Uint8Array.of(claim.by === winner ? 0 : 1), deterministicOrder(claim)),
  )
  const { id, guests } = await room.group(4)
  for (const decided of guests) {
    winner = decided.agent
    const firsts = guests.map((guest) => {
      const first = Promise.withResolvers<string>()
      groupOf(guest, id).watch((event) => event.kind === 'epoch' && first.resolve(event.by))
      return first.promise
    })
    const { epoch } = groupOf(decided, id)
    for (const guest of guests) await groupOf(guest, id).update()
    await room.settle()
    await Promise.all(firsts)
    const authenticators = guests.map((guest) => groupOf(guest, id).authenticator)
    assert.equal(new Set(authenticators).size, 1)
    assert.equal(groupOf(decided, id).epoch, epoch + 4n)
  }
})
