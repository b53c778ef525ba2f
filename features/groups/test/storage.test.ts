import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MyelinError } from '@myelin/base'
import { bytes, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import { eventually, patientMs } from '@myelin/testkit'

test('a restarted agent goes on where it was, with what it had not read', async () => {
  const room = new Room()
  const { id, guests } = await room.group(3, {})
  const [alice, bob, carol] = guests
  assert.ok(alice && bob && carol)
  await groupOf(alice, id).send('note', bytes('one'))
  await room.settle()
  await room.restart(bob)
  await room.restart(alice)
  await groupOf(alice, id).send('note', bytes('two'))
  await groupOf(bob, id).update()
  await room.settle()
  assert.deepEqual(await read(bob, id), ['one', 'two'])
  await room.restart(bob)
  assert.deepEqual(await read(bob, id), [])
  assert.equal(groupOf(bob, id).authenticator, groupOf(carol, id).authenticator)
})

test('messages that the mailbox cannot take on a full disk leave when it has room, in order', async () => {
  const room = new Room()
  const { id, guests } = await room.group(2, {})
  const [alice, bob] = guests
  assert.ok(alice && bob)
  room.postFault = new MyelinError('NODE_MAILBOX', 'the disk is full', { kind: 'recoverable' })
  await groupOf(alice, id).send('note', bytes('one'))
  await room.clock.advance(3000)
  room.postFault = undefined
  await room.clock.advance(3000)
  await room.settle()
  assert.deepEqual(await read(bob, id), ['one'])
  room.postFault = new MyelinError('NODE_MAILBOX', 'the disk is full', { kind: 'recoverable' })
  await groupOf(alice, id).send('note', bytes('two'))
  await groupOf(alice, id).send('note', bytes('three'))
  room.postFault = undefined
  await room.restart(alice)
  await room.settle()
  assert.deepEqual(await read(bob, id), ['two', 'three'])
})

test('a stolen store opens nothing that was read before, and nothing after new keys', async () => {
  const room = new Room()
  const { id, guests } = await room.group(3)
  const [alice, bob, carol] = guests
  assert.ok(alice && bob && carol)
  const start = room.sent.length
  await groupOf(alice, id).send('note', bytes('old'))
  await room.settle()
  await read(bob, id)
  // Past epochs are over, too.
  await room.clock.advance(11 * 60_000)
  await new Promise((resolve) => setTimeout(resolve, patientMs(20)))
  const stolen = new Map([...bob.records].map(([key, value]) => [key, value.slice()]))
  await groupOf(alice, id).send('note', bytes('in between'))
  await room.settle()
  await groupOf(bob, id).update()
  await room.settle()
  await groupOf(alice, id).send('note', bytes('new'))
  await room.settle()

  const thief = await room.open(bob.keys, stolen)
  // The thief has recorded the network as well.
  for (const { from, frame } of room.sent.slice(start)) await thief.receive(from, frame)
  const group = thief.get(id)
  const opened: string[] = []
  while ((group?.unread ?? 0) > 0)
    for await (const { payload, ack } of group?.messages() ?? []) {
      await ack()
      opened.push(new TextDecoder().decode(payload))
      break
    }
  // What was under way when the store was taken is lost; all else is safe.
  assert.deepEqual(opened, ['in between'])
})

test('a message that waits for its epoch survives a restart', async () => {
  const room = new Room()
  const { id, guests } = await room.group(3)
  const [alice, bob, carol] = guests
  assert.ok(alice && bob && carol)
  await groupOf(alice, id).update()
  await eventually(async () => {
    const flight = room.flights.get(`${alice.agent} ${carol.agent}`)?.shift()
    if (flight) await carol.groups.receive(alice.agent, flight.frame)
    return groupOf(carol, id).epoch >= groupOf(alice, id).epoch
  })
  await groupOf(carol, id).send('note', bytes('early'))
  const early = room.flights.get(`${carol.agent} ${bob.agent}`)?.shift()
  assert.ok(early)
  assert.deepEqual(await bob.groups.receive(carol.agent, early.frame), {
    ok: true,
    value: 'waiting',
  })
  await room.restart(bob)
  await room.settle()
  assert.deepEqual(await read(bob, id), ['early'])
})

test('what was to leave when the agent was killed leaves when it is back', async () => {
  const room = new Room()
  const { id, guests } = await room.group(3)
  const [alice, bob, carol] = guests
  assert.ok(alice && bob && carol)
  room.silenced = alice.agent
  const { epoch } = groupOf(alice, id)
  const known = new Set(alice.records.keys())
  void groupOf(alice, id).update()
  void groupOf(alice, id).send('note', bytes('last words'))
  const isLetter = (key: string) => key.includes('/outgoing/') && !known.has(key)
  await eventually(() => [...alice.records.keys()].filter(isLetter).length >= 2)
  assert.equal(groupOf(alice, id).epoch, epoch + 1n)
  room.silenced = undefined
  await room.restart(alice)
  await room.settle()
  assert.deepEqual(await read(bob, id), ['last words'])
  assert.deepEqual(await read(carol, id), ['last words'])
  assert.equal(groupOf(alice, id).authenticator, groupOf(bob, id).authenticator)
})
