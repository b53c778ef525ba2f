// A removed agent learns of it from any member, although the commit has never reached it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteWriter } from '@myelin/base'
import { bytes, type Guest, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import { groupLines } from '../src/feature/group-health.ts'
import { internals } from '../src/group.ts'
import { lineageLengthMax } from '../src/limits.ts'
import { encodeFrame, frameKinds, noEpoch } from '../src/messages/frame.ts'

/** Ann is the admin. Dia is off, and nothing that Ann sends will reach her. */
async function team(count = 3) {
  const room = new Room()
  const { id, guests } = await room.group(count)
  const [ann, bob, dia, eve] = guests as [Guest, Guest, Guest, Guest]
  dia.isOnline = false
  room.forbidden.add(`${ann.agent} ${dia.agent}`)
  const wake = () => {
    for (const { agent } of guests) room.flights.delete(`${agent} ${dia.agent}`)
    dia.isOnline = true
  }
  const meet = async (member: Guest) => {
    await dia.groups.contact(member.agent)
    await room.settle()
  }
  const warningsOf = ({ groups, agent }: Guest) =>
    groupLines(groups, agent, room.clock.wallMs()).flatMap((line) =>
      line.state === 'ok' ? [] : line.check,
    )
  /** A notice of a removal without a proof. */
  const claim = (by: Guest) => {
    const body = new ByteWriter().u8(2).u53(99).finish()
    const frame = encodeFrame({ kind: 'removal', group: id, epoch: noEpoch, body })
    return dia.groups.receive(by.agent, frame)
  }
  return { room, id, ann, bob, dia, eve, wake, meet, warningsOf, claim }
}

test('a removed agent learns of it from a plain member, and remembers it', async () => {
  const { room, id, ann, bob, dia, wake, meet, warningsOf } = await team()
  await groupOf(ann, id).remove(dia.agent)
  await room.settle()
  await room.restart(bob)
  wake()
  const events: unknown[] = []
  groupOf(dia, id).watch((event) => void events.push(event))
  await meet(bob)
  assert.deepEqual(events, [{ kind: 'left', by: ann.agent }])
  await room.restart(dia)
  assert.deepEqual([groupOf(dia, id).isMember, warningsOf(dia)], [false, ['removed']])
  await assert.rejects(groupOf(dia, id).send('note', bytes('hello?')), { code: 'GROUP_STATE' })
})

test('its message is answered with the removal, and becomes a gap', async () => {
  const { room, id, ann, bob, dia, wake } = await team()
  await groupOf(ann, id).remove(dia.agent)
  await room.settle()
  wake()
  const sent = await groupOf(dia, id).send('note', bytes('hello?'))
  await room.settle()
  assert.equal(groupOf(dia, id).isMember, false)
  await room.reunite()
  assert.deepEqual([await read(bob, id), groupOf(dia, id).gaps[0]?.id], [[], sent])
})

test('an agent that sends nothing is notified too', async () => {
  const { room, id, ann, dia, wake } = await team()
  wake()
  await groupOf(ann, id).remove(dia.agent)
  await room.reunite()
  assert.equal(groupOf(dia, id).isMember, false)
})

test('the proof outlasts the kept commits and a change of admins', { tags: ['slow'] }, async () => {
  const { room, id, ann, bob, dia, eve, wake, meet } = await team(4)
  await groupOf(ann, id).amend({ admins: [eve.agent] })
  await room.settle()
  await groupOf(eve, id).remove(dia.agent)
  for (let i = 0; i < lineageLengthMax; i += 1) await groupOf(eve, id).update()
  await room.settle()
  await room.restart(bob)
  wake()
  await groupOf(dia, id).update()
  for (const { agent } of [ann, eve]) room.stalled.add(`${dia.agent} ${agent}`)
  await meet(bob)
  assert.equal(groupOf(dia, id).isMember, false)
})

test('a member that has joined after the removal proves it too', async () => {
  const { room, id, ann, dia, wake } = await team()
  await groupOf(ann, id).remove(dia.agent)
  const newcomer = await room.enter()
  await room.add(ann, newcomer, id)
  await room.restart(newcomer)
  wake()
  await newcomer.groups.contact(dia.agent)
  await room.settle()
  assert.equal(groupOf(dia, id).isMember, false)
})

test('an invitation reaches an agent that has not learned of its removal', async () => {
  const { room, id, ann, bob, dia, wake } = await team()
  await groupOf(ann, id).remove(dia.agent)
  await room.settle()
  wake()
  room.forbidden.clear()
  await room.add(ann, dia, id)
  await groupOf(dia, id).send('note', bytes('back'))
  await room.reunite()
  assert.deepEqual([await read(bob, id), groupOf(dia, id).isMember], [['back'], true])
})

test('an invitation that came before the notice shows after it, also after a restart', async () => {
  const { room, id, ann, bob, dia, wake, meet } = await team()
  await groupOf(ann, id).remove(dia.agent)
  await room.settle()
  wake()
  room.forbidden.clear()
  const flights = await room.intercept(() => groupOf(ann, id).invite(dia.agent))
  const invitation = flights.find(({ frame }) => frame[1] === frameKinds.invitation)
  await room.intercept(() => dia.groups.receive(ann.agent, invitation?.frame as Uint8Array))
  await room.restart(dia)
  const events: string[] = []
  dia.groups.watch(({ kind }) => void events.push(kind))
  assert.deepEqual(dia.groups.invitations(), [])
  await meet(bob)
  await room.until(dia.groups.accept('room'))
  assert.deepEqual(events, ['invited', 'joined'])
})

test('an old notice does not end a later membership', async () => {
  const { room, id, ann, bob, dia, wake, meet } = await team()
  await groupOf(ann, id).remove(dia.agent)
  await room.settle()
  wake()
  await meet(bob)
  const { frame } =
    room.sent.findLast((one) => one.frame[1] === frameKinds.removal) ?? assert.fail()
  room.forbidden.clear()
  await room.add(ann, dia, id)
  await dia.groups.receive(ann.agent, frame)
  // The epoch is a claim, so the proof has to be outdated by itself.
  await dia.groups.receive(bob.agent, frame.with(34 + 8, 99))
  assert.equal(groupOf(dia, id).isMember, true)
})

test('a removal that no admin has signed is no proof', async () => {
  const { room, id, bob, dia } = await team()
  const fake = groupOf(await room.impostor(bob, id), id)
  for (const _ of [1, 2, 3]) await fake.update()
  await fake.amend({ removed: [dia.agent] })
  const { membership } = fake[internals]
  const notify = () =>
    membership.write((changes) => membership.delivery.notices.notify(dia.agent, changes))
  const [notice] = await room.intercept(notify)
  assert.ok(notice && notice.frame.length > 200)
  await dia.groups.receive(bob.agent, notice.frame)
  assert.equal(groupOf(dia, id).isMember, true)
})

test('without a proof, one plain member only causes a warning', async () => {
  const { room, id, bob, dia, wake, meet, warningsOf, claim } = await team()
  wake()
  await claim(await room.enter())
  assert.deepEqual(warningsOf(dia), [])
  await claim(bob)
  assert.deepEqual([groupOf(dia, id).isMember, warningsOf(dia)], [true, ['removed']])
  await meet(bob)
  assert.deepEqual(warningsOf(dia), [])
})

for (const source of ['an admin', 'most members'])
  test(`without a proof, the word of ${source} counts`, async () => {
    const { id, ann, bob, dia, eve, claim } = await team(4)
    for (const member of source === 'an admin' ? [ann] : [bob, eve]) await claim(member)
    assert.equal(groupOf(dia, id).isMember, false)
  })

test('an agent that was taken out by mistake returns by an invitation', async () => {
  const { room, id, ann, bob, dia, wake, claim } = await team()
  wake()
  await claim(ann)
  await room.add(bob, dia, id)
  await groupOf(dia, id).send('note', bytes('back'))
  await room.settle()
  assert.deepEqual(await read(ann, id), ['back'])
})

test('an agent that has missed the end of its leave learns of it, without a warning', async () => {
  const { room, id, bob, dia, wake, meet, warningsOf } = await team()
  await groupOf(dia, id).leave()
  await room.run(1)
  wake()
  await meet(bob)
  assert.deepEqual([groupOf(dia, id).isMember, warningsOf(dia)], [false, []])
})

test('an agent whose addition was undone can be invited again', async () => {
  const { room, id, ann, bob, dia, wake } = await team()
  room.forbidden.clear()
  wake()
  const stray = await room.enter()
  const twin = await room.twin(bob)
  room.guests.set(bob.agent, twin)
  for (const { agent } of [ann, dia]) room.forbidden.add(`${bob.agent} ${agent}`)
  await room.add(twin, stray, id)
  room.guests.set(bob.agent, bob)
  await twin.groups.close()
  room.forbidden.clear()
  await room.add(ann, stray, id)
  assert.equal(groupOf(stray, id).authenticator, groupOf(dia, id).authenticator)
})
