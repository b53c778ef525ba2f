// Early data with somebody in between, who records, repeats, changes and holds back first packets.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  type Admission,
  acceptSession,
  defaultAbilities,
  type EarlyOffer,
  Resumptions,
} from '@myelin/session'
import { VirtualClock, verifies } from '@myelin/testkit'
import { encodePacket } from '@myelin/wire'
import * as fc from 'fast-check'
import { decodeEarlyHello } from '../src/handshake/early-data.ts'
import { Interceptor, type Rule } from './interceptor.ts'
import { type Party, party, until } from './pair.ts'
import { attempt, bytes, codeOf, outcomeOf } from './scene.ts'

const secret = 'the early text'

/** Two agents with a ticket, and a message for the first packet. */
async function acquainted() {
  const clock = new VirtualClock()
  const refusing = new Set<string>()
  const abilities = { ...defaultAbilities, extensions: ['early-data'] } as const
  const [alice, bob] = ['alice', 'bob'].map((name) => {
    const authorize = async (): Promise<Admission> =>
      refusing.has(name)
        ? { isAdmitted: false, code: 'SESSION_NOT_TRUSTED' }
        : { isAdmitted: true, roles: [] }
    return party({ clock, abilities, authorize, resumptions: new Resumptions({ clock }) })
  }) as [Party, Party]
  await attempt(alice, bob)
  const taken: unknown[] = []
  const early: EarlyOffer = {
    message: { type: 'own-type', payload: bytes(secret), isRequest: false, priority: 'high' },
    isAllowed: () => true,
    taken: (session) => taken.push(session),
  }
  return { clock, alice, bob, early, taken, refusing }
}

/** Gives the responder a recorded packet on a new connection. */
async function replay(bob: Party, packet: Uint8Array) {
  const middle = await Interceptor.between(() => [])
  const accepted = outcomeOf(acceptSession(middle.far, bob.environment, { handlers: bob.handlers }))
  middle.inject('toResponder', packet.slice())
  await until(() => middle.seen.toInitiator.length > 0)
  return { accepted, answer: middle.seen.toInitiator[0]?.payload }
}

const declined = Uint8Array.of(0)

test('a recorded first packet is declined, and its message is not handled again', async () => {
  verifies('R266')
  const { alice, bob, early, taken } = await acquainted()
  const { dialed, middle } = await attempt(alice, bob, { early })
  assert.deepEqual(taken, [dialed])
  const first = middle.seen.toResponder[0]?.bytes as Uint8Array
  assert.equal(Buffer.from(first).includes(secret), false)
  assert.deepEqual((await replay(bob, first)).answer, declined)
  assert.deepEqual(
    bob.messages.map(({ type, payload, priority }) => [type, payload, priority]),
    [['own-type', bytes(secret), 'high']],
  )
})

test('a first packet that was held back is worthless after the next handshake', async () => {
  const { alice, bob, early, taken } = await acquainted()
  const rule: Rule = (packet, direction, index) =>
    direction === 'toResponder' && index === 0
      ? [encodePacket(0, Uint8Array.of(5, ...packet.payload.subarray(1)))]
      : [packet.bytes]
  const { dialed, middle } = await attempt(alice, bob, { early, rule })
  assert.ok('isResumed' in dialed && !dialed.isResumed)
  assert.deepEqual(taken, [])
  const held = middle.seen.toResponder[0]?.bytes as Uint8Array
  assert.deepEqual((await replay(bob, held)).answer, declined)
  assert.deepEqual(bob.messages, [])
})

test('a session that only a copy of the first packet has opened ends in time', async () => {
  const { clock, alice, bob, early } = await acquainted()
  const stop = new AbortController()
  const copied = Promise.withResolvers<Uint8Array>()
  const rule: Rule = (packet) => {
    copied.resolve(packet.bytes)
    return []
  }
  const tried = attempt(alice, bob, { early, rule, signal: stop.signal })
  const { accepted } = await replay(bob, await copied.promise)
  const session = await accepted
  assert.ok('isOpen' in session && session.isOpen)
  stop.abort()
  await clock.advance(bob.environment.handshakeTimeoutMs)
  await tried
  assert.deepEqual(
    bob.ended.map(({ code }) => code),
    ['SESSION_HANDSHAKE_TIMEOUT'],
  )
})

test('a session whose initiator is there outlives that time', async () => {
  const { clock, alice, bob, early } = await acquainted()
  const { dialed, accepted } = await attempt(alice, bob, { early })
  assert.ok('ping' in dialed && 'ping' in accepted)
  await dialed.ping()
  await clock.advance(bob.environment.handshakeTimeoutMs)
  assert.ok(accepted.isOpen)
})

test('a side that refuses its peer neither sends nor takes early data', async () => {
  for (const side of ['alice', 'bob']) {
    const { alice, bob, early, refusing } = await acquainted()
    refusing.add(side)
    const { dialed, middle } = await attempt(alice, bob, { early })
    assert.equal(codeOf(dialed), 'SESSION_NOT_TRUSTED')
    assert.equal(middle.seen.toResponder[0]?.payload[0], side === 'alice' ? 5 : 6)
    assert.deepEqual(bob.messages, [])
  }
})

test('no bytes make the decoder of early data throw', async () => {
  const head = Uint8Array.from({ length: 18 }, () => 0)
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40, max: 4 }), (rest) => {
      const decoded = decodeEarlyHello(Uint8Array.of(...head, ...rest))
      return !decoded.ok || decoded.value.early.message.type !== ''
    }),
  )
})
