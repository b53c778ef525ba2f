// Whatever comes in, from a stranger or a member: a fault, never an exception, and the group goes on.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytes, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import * as fc from 'fast-check'
import { decodeAwaited, decodeSections } from '../src/delivery/forwarding-frames.ts'
import { decodeCharter } from '../src/epochs/charter.ts'
import { decodeLineage } from '../src/epochs/lineage.ts'
import { decodeAlert } from '../src/index.ts'
import { decodeInvitation } from '../src/joining/invitation.ts'
import { decodeFrame, encodeFrame, frameKinds } from '../src/messages/frame.ts'
import { decodeLetter } from '../src/messages/letter.ts'
import { decodeForwarded, decodeHeader } from '../src/messages/provenance.ts'
import { decodeProposal, decodeTally, decodeVote } from '../src/votes/ballot.ts'

test('decoders answer any bytes with a value or a fault', async () => {
  const charter = (extensionData: Uint8Array) =>
    decodeCharter([{ extensionType: 0xf0a1, extensionData }])
  const decoders = [
    charter,
    decodeAlert,
    decodeFrame,
    decodeInvitation,
    decodeLetter,
    decodeLineage,
    decodeProposal,
    decodeTally,
    decodeVote,
  ]
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.json(), (raw, json) => {
      for (const decode of decoders) {
        assert.equal(typeof decode(raw).ok, 'boolean')
        assert.equal(typeof decode(bytes(json)).ok, 'boolean')
      }
    }),
    { numRuns: 300 },
  )
})

test('the decoders of forwarded messages throw for no bytes', async () => {
  const decoders = [decodeAwaited, decodeForwarded, decodeHeader, decodeSections]
  const versioned = fc.tuple(fc.constantFrom(1, 3), fc.uint8Array({ maxLength: 300, size: 'max' }))
  await fc.assert(
    fc.property(versioned, ([version, rest]) => {
      for (const decode of decoders) decode(Uint8Array.of(version, ...rest))
    }),
    { numRuns: 300 },
  )
})

test('frames of any kind with changed or invented bodies are refused, and the group goes on', async () => {
  const room = new Room()
  const { id, guests } = await room.group(3)
  const [alice, bob] = guests
  assert.ok(alice && bob)
  await groupOf(alice, id).update()
  await groupOf(alice, id).send('note', bytes('real'))
  const real = room.sent.map(({ frame }) => frame)
  await room.settle()
  const kinds = Object.keys(frameKinds) as (keyof typeof frameKinds)[]
  const epochs = [
    ...new Set(real.map((frame) => Buffer.from(frame.subarray(18, 34)).toString('hex'))),
  ]
  const invented = fc
    .record({
      kind: fc.constantFrom(...kinds),
      epoch: fc.constantFrom(...epochs),
      body: fc.uint8Array({ maxLength: 200 }),
    })
    .map((frame) => encodeFrame({ ...frame, group: id }))
  const changed = fc
    .tuple(fc.constantFrom(...real), fc.nat(), fc.integer({ min: 1, max: 255 }), fc.nat(40))
    .map(([frame, at, by, cut]) => {
      const copy = frame.slice(0, frame.length - cut)
      copy[at % copy.length] = (copy[at % copy.length] as number) ^ by
      return copy
    })
  const { authenticator } = groupOf(bob, id)
  await fc.assert(
    fc.property(fc.oneof(invented, changed), async (frame) => {
      const result = await bob.groups.receive(alice.agent, frame)
      assert.equal(typeof result.ok, 'boolean')
      assert.equal(groupOf(bob, id).authenticator, authenticator)
    }),
    { numRuns: 400 },
  )
  await groupOf(alice, id).send('note', bytes('after'))
  await room.settle()
  assert.deepEqual(await read(bob, id), ['real', 'after'])
})
