// Any member delivers a message that its sender cannot, and is unable to change it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytes, type Guest, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import { encodeSections } from '../src/delivery/forwarding-frames.ts'
import { internals } from '../src/group.ts'
import { copiesMax, gapsMax, unconfirmedMs } from '../src/limits.ts'
import { encodeFrame, noEpoch } from '../src/messages/frame.ts'
import { encodeLetter } from '../src/messages/letter.ts'
import {
  decodeForwarded,
  decodeHeader,
  encodeForwarded,
  encodeHeader,
  type Forwarded,
  type Header,
  signProvenance,
} from '../src/messages/provenance.ts'

async function team(count = 3) {
  const room = new Room()
  const { id, guests } = await room.group(count)
  const [ann, bob, dia, eve] = guests as [Guest, Guest, Guest, Guest]
  const say = async (guest: Guest, text: string) => {
    const sent = await groupOf(guest, id).send('note', bytes(text))
    await room.settle()
    return sent
  }
  const gapsOf = (guest: Guest) => groupOf(guest, id).gaps.map((gap) => [gap.id, gap.reason])
  /** Sends any plaintext as a member would forward it. */
  const forward = async (by: Guest, message: Forwarded) => {
    await groupOf(by, id)[internals].membership.send('ab'.repeat(16), encodeForwarded(message))
    await room.settle()
  }
  return { room, id, ann, bob, dia, eve, say, gapsOf, forward }
}

function copiesAt({ records }: Guest): Forwarded[] {
  const copies = [...records].filter(([key]) => key.includes('/forward/copy/'))
  return copies.map(([, value]) => decodeForwarded(value.slice()) as Forwarded)
}

test('returning members read a conversation in its order while a sender is away', async () => {
  const { room, id, ann, bob, dia, eve, say, gapsOf } = await team(4)
  for (const guest of [dia, eve]) {
    guest.isOnline = false
    room.separate(bob, guest)
  }
  const texts = ['question', 'answer', 'second question', 'second answer']
  for (const [i, text] of texts.entries()) await say(i % 2 === 0 ? bob : ann, text)
  await groupOf(bob, id).update()
  await say(bob, 'last word')
  await room.run(3)
  bob.isOnline = false
  await room.restart(ann)
  for (const guest of [dia, eve]) guest.isOnline = true
  await room.settle()
  await room.restart(dia)
  await room.run(4)
  for (const guest of [dia, eve]) {
    assert.deepEqual(await read(guest, id), [...texts, 'last word'])
    assert.deepEqual(gapsOf(guest), [])
  }
  assert.deepEqual(copiesAt(ann), [])
})

test('a member that has to rejoin reads the question before the answer', async () => {
  const { room, id, ann, bob, dia, say, gapsOf } = await team()
  dia.isOnline = false
  room.separate(bob, dia)
  await groupOf(bob, id).update()
  await say(bob, 'question')
  await say(ann, 'answer')
  bob.isOnline = false
  await room.pass(3_600_000)
  dia.isOnline = true
  await room.run(40)
  assert.deepEqual([await read(dia, id), gapsOf(dia)], [['question', 'answer'], []])
})

test('members that never reach each other talk through a third, with receipts', async () => {
  const { room, id, bob, dia, say } = await team()
  room.separate(bob, dia)
  await say(bob, 'one')
  await room.run(3)
  await say(bob, 'two')
  await room.pass(0)
  await room.settle()
  assert.deepEqual(await read(dia, id), ['one', 'two'])
  await room.run(2)
  assert.equal(groupOf(bob, id).unconfirmed, 0)
})

test('a message passes along a chain of members', async () => {
  const { room, id, ann, bob, dia, eve, say } = await team(4)
  room.separate(bob, dia)
  room.separate(bob, eve)
  room.separate(ann, eve)
  await say(bob, 'one')
  await room.run(6)
  assert.deepEqual(await read(eve, id), ['one'])
})

test('a member that makes contact gets what is kept for it at once', async () => {
  const { room, id, ann, bob, dia, say } = await team()
  room.separate(bob, dia)
  await say(bob, 'one')
  await dia.groups.contact(ann.agent)
  await room.settle()
  assert.deepEqual(await read(dia, id), ['one'])
})

test('a question that no reachable member has is a gap until it arrives', async () => {
  const { room, id, ann, bob, dia, say, gapsOf } = await team()
  room.separate(bob, dia)
  const question = await say(bob, 'question')
  await say(ann, 'answer')
  ann.isOnline = false
  await room.run(10)
  assert.deepEqual(await read(dia, id), [])
  await room.run(6)
  {
    using reader = groupOf(dia, id).inbox()
    assert.deepEqual((await reader.next())?.gap, { reason: 'missing', count: 1 })
  }
  assert.deepEqual([await read(dia, id), gapsOf(dia)], [['answer'], [[question, 'missing']]])
  room.stalled.clear()
  await room.settle()
  assert.deepEqual([await read(dia, id), gapsOf(dia)], [['question'], []])
})

test('copies for others are bounded, and a discarded one is a gap', {
  tags: ['slow'],
}, async () => {
  const { room, id, ann, bob, dia, say, gapsOf } = await team()
  room.separate(bob, dia)
  const first = await say(bob, 'first')
  for (let i = 0; i < copiesMax; i += 1) await say(bob, `${i}`)
  assert.equal(copiesAt(ann).length, copiesMax)
  await room.run(4)
  await room.restart(dia)
  await room.run(40)
  assert.deepEqual([groupOf(dia, id).unread, gapsOf(dia)], [copiesMax, [[first, 'missing']]])
})

test('a member that catches up with a sender has no gap for copies that others have discarded', {
  tags: ['slow'],
}, async () => {
  const { room, id, ann, bob, dia, say, gapsOf } = await team()
  const events: unknown[] = []
  groupOf(dia, id).watch((event) => event.kind === 'gap' && events.push(event))
  const texts = Array.from({ length: copiesMax + 300 }, (_, i) => `${i}`)
  room.separate(bob, dia)
  for (const text of texts) await say(bob, text)
  await say(ann, 'answer')
  await room.run(6)
  room.stalled.clear()
  await room.settle()
  await room.run(20)
  assert.deepEqual([events.length, gapsOf(dia)], [0, []])
  assert.deepEqual(await read(dia, id), [...texts, 'answer'])
})

test('a gap is reported once, although the list is shorter', async () => {
  const { id, bob, dia } = await team()
  const { gaps } = groupOf(dia, id)[internals].membership.delivery
  let count = 0
  groupOf(dia, id).watch(({ kind }) => (count += Number(kind === 'gap')))
  for (const reason of ['missing', 'missing', 'discarded'] as const)
    for (let i = 0; i < 2 * gapsMax; i += 1)
      gaps.add({ from: bob.agent, to: dia.agent, id: `${i}`, reason })
  await groupOf(dia, id).update()
  assert.equal(count, 2 * gapsMax)
})

test('a copy is deleted when all have the message, or after 30 days', async () => {
  const { room, ann, bob, dia, say } = await team()
  await say(bob, 'for all')
  const start = room.sent.length
  await room.run(4)
  assert.deepEqual([ann, dia].map(copiesAt), [[], []])
  assert.ok(room.sent.slice(start).every(({ from, to }) => [from, to].includes(bob.agent)))
  dia.isOnline = false
  await say(bob, 'for one that stays away')
  bob.isOnline = false
  room.clock.skew(unconfirmedMs + 1)
  await room.run(3)
  assert.deepEqual(copiesAt(ann), [])
})

test('a member cannot alter, invent or reassign what it forwards', async () => {
  const { room, id, ann, bob, dia, say, forward } = await team()
  room.separate(bob, dia)
  await say(bob, 'pay 1')
  const [copy] = copiesAt(ann) as [Forwarded]
  const letter = encodeLetter({ id: '01'.repeat(16), sentMs: 1, type: 'note', payload: bytes('x') })
  const signedBy = async ({ keys }: Guest, group: string) => {
    const signed = await signProvenance(keys, { epoch: 2, after: [] }, { group, letter })
    return decodeHeader(encodeHeader(signed)) as Header
  }
  const stranger = await room.enter()
  await forward(ann, { ...copy, letter: copy.letter.with(-1, 0x39) })
  await forward(ann, { from: bob.agent, letter, header: await signedBy(ann, id) })
  await forward(ann, { from: bob.agent, letter, header: await signedBy(bob, '00'.repeat(16)) })
  await forward(ann, { from: stranger.agent, letter, header: await signedBy(stranger, id) })
  assert.deepEqual(await read(dia, id), [])
  await forward(ann, copy)
  await forward(ann, copy)
  assert.deepEqual(await read(dia, id), ['pay 1'])
})

test('a member cannot confirm a message in the name of another', async () => {
  const { room, id, ann, bob, dia, say } = await team()
  dia.isOnline = false
  const receipts = [{ status: 'stored', id: await say(bob, 'one') } as const]
  const signature = new Uint8Array(64)
  const body = encodeSections([{ sender: bob.agent, reader: dia.agent, receipts, signature }])
  const frame = encodeFrame({ kind: 'forwarding', group: id, epoch: noEpoch, body })
  await bob.groups.receive(ann.agent, frame)
  await room.run(2)
  assert.equal(groupOf(bob, id).unconfirmed, 1)
})

test('a new member neither waits for an earlier message nor accepts it', async () => {
  const { room, id, ann, bob, dia, say, gapsOf, forward } = await team()
  dia.isOnline = false
  await say(bob, 'before')
  const newcomer = await room.enter()
  await room.add(ann, newcomer, id)
  await say(ann, 'after')
  assert.deepEqual(await read(newcomer, id), ['after'])
  await forward(ann, copiesAt(ann)[0] as Forwarded)
  await room.run(20)
  assert.deepEqual([await read(newcomer, id), gapsOf(newcomer)], [[], []])
})

test('what a member said before it left is forwarded, and that of a removed one is a gap', async () => {
  const { room, id, ann, bob, dia, eve, say, gapsOf } = await team(4)
  for (const guest of [bob, eve]) room.separate(guest, dia)
  await say(bob, 'goodbye')
  const refused = await say(eve, 'trust me')
  await groupOf(ann, id).remove(eve.agent)
  await room.settle()
  await groupOf(bob, id).leave()
  await room.settle()
  await room.run(4)
  assert.deepEqual([await read(dia, id), gapsOf(dia)], [['goodbye'], [[refused, 'refused']]])
})
