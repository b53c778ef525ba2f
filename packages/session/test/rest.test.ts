// Sessions that nobody uses for some seconds put their working parts away, and nobody notices but the heap.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import type { Session } from '@myelin/session'
import { VirtualClock, verifies } from '@myelin/testkit'
import {
  firstPingMs,
  firstPings,
  heartbeatIntervalMs,
  quietMs,
  restDelayMs,
  sendQueueBytesMax,
} from '../src/limits.ts'
import { directionSlots } from '../src/records/record-cipher.ts'
import { connect, type Party, party, until } from './pair.ts'

/** Longer than a session takes to rest, unless something kept it busy for long: then it is asked after its next heartbeat. */
const longMs = 2 * restDelayMs + quietMs

/** Two parties with one clock that stands still, and a look at how many sessions are awake. */
async function scene(options: Parameters<typeof party>[0] = {}) {
  const clock = new VirtualClock()
  const [alice, bob] = [party({ clock, ...options }), party({ clock, ...options })]
  const before = directionSlots.taken
  const { near, far } = await connect(alice, bob)
  const awake = () => (directionSlots.taken - before) / 2
  const rest = async () => {
    const untilMs = clock.monotonicMs() + heartbeatIntervalMs + longMs
    while (awake() > 0 && clock.monotonicMs() < untilMs) await clock.advance(1_000)
    assert.equal(awake(), 0)
  }
  return { clock, alice, bob, near, far, awake, rest }
}

const texts = ({ messages }: Party) => messages.map(({ payload }) => utf8Decode(payload))

test('a session that was in use when it was asked to rest does not wait for its heartbeat', async () => {
  const { clock, near, awake } = await scene({ heartbeatIntervalMs: 3_600_000 })
  for (let ms = 0; ms < 2 * longMs; ms += quietMs / 2) {
    await near.ping()
    await clock.advance(quietMs / 2)
  }
  assert.equal(awake(), 2)
  await clock.advance(longMs)
  assert.equal(awake(), 0)
  await near.close()
})

test('a session rests after some quiet seconds, and wakes for a message on both sides', async () => {
  const { alice, bob, near, far, awake, rest } = await scene()
  assert.equal(awake(), 2)
  await rest()
  assert.ok(near.isOpen && far.isOpen)
  near.post('data', utf8Encode('one'))
  await until(() => bob.messages.length === 1)
  assert.equal(awake(), 2)
  far.post('data', utf8Encode('two'))
  await until(() => alice.messages.length === 1)
  await rest()
  far.post('data', utf8Encode('three'))
  await until(() => alice.messages.length === 2)
  assert.deepEqual([texts(bob), texts(alice)], [['one'], ['two', 'three']])
  assert.deepEqual(
    bob.messages.map(({ id }) => id),
    [0],
  )
  assert.deepEqual(
    alice.messages.map(({ id }) => id),
    [0, 1],
  )
})

/** All that a session says of itself. */
function facts(session: Session) {
  const { peer, agreement, pattern, isResumed, transcript, isInitiator, roles, stats } = session
  const { capabilities, expiresMs, credentials, peerMessageBytesMax } = session
  const secret = session.exportSecret('test', new Uint8Array(0))
  return {
    peer,
    agreement,
    pattern,
    isResumed,
    transcript,
    isInitiator,
    roles,
    stats,
    capabilities,
    expiresMs,
    credentials,
    peerMessageBytesMax,
    secret,
  }
}

test('a session at rest says of itself what it said awake, and stays at rest', async () => {
  const authorize = () => ({ isAdmitted: true, roles: ['reader'], expiresMs: 7 }) as const
  const { clock, bob, near, far, awake, rest } = await scene({ authorize })
  for (let i = 0; i < 3; i += 1) near.post('data', new Uint8Array(30_000))
  near.post('of our own', new Uint8Array(1))
  await until(() => bob.messages.length === 4)
  // Behind the first pings of both sides.
  await clock.advance(firstPingMs * 2 ** firstPings)
  await Promise.all([near.ping(), far.ping()])
  const before = [facts(near), facts(far)]
  await rest()
  assert.deepEqual([facts(near), facts(far)], before)
  assert.equal(awake(), 0)
  near.post('of our own', new Uint8Array(1))
  await until(() => bob.messages.length === 5)
  assert.equal(bob.messages[4]?.type, 'of our own')
  assert.equal(far.stats.messagesReceived, 5)
  assert.equal(near.stats.messagesSent, 5)
})

test('what is under way keeps a session awake: requests, streams, messages that are held', async () => {
  const { clock, bob, near, far, awake, rest } = await scene()
  bob.holds = true
  const answer = near.request('data', utf8Encode('?'))
  await until(() => bob.messages.length === 1)
  await clock.advance(longMs)
  assert.equal(awake(), 2)
  bob.messages[0]?.reply(utf8Encode('!'))
  assert.equal(utf8Decode((await answer).payload), '!')
  await clock.advance(20 * longMs)
  assert.equal(far.stats.heldBytes > 0, true)
  bob.messages[0]?.release()
  assert.ok(near.isOpen)
  const stream = near.openStream('bulk')
  stream.write(utf8Encode('some'))
  await until(() => bob.streams.length === 1)
  await clock.advance(longMs)
  assert.equal(awake(), 2)
  stream.finish()
  bob.streams[0]?.finish()
  const { value } = await (bob.streams[0] as AsyncIterable<Uint8Array>)
    [Symbol.asyncIterator]()
    .next()
  assert.equal(utf8Decode(value), 'some')
  await until(() => near.stats.streamsOpen === 0 && far.stats.streamsOpen === 0)
  await rest()
  near.openStream('bulk').finish()
  await until(() => bob.streams.length === 2)
  assert.equal(bob.streams[1]?.id, 2)
})

test('a request can be answered after its session has rested', async () => {
  const { bob, near, far, rest } = await scene()
  far.post('data', new Uint8Array(1))
  near.post('data', utf8Encode('?'))
  await until(() => bob.messages.length === 1)
  await rest()
  // Nobody waits for it, and nothing breaks.
  assert.equal(bob.messages[0]?.reply(utf8Encode('late')), true)
  await near.ping()
  assert.ok(near.isOpen && far.isOpen)
})

test('credit, its reserve and its limits outlast any number of rests', async () => {
  verifies('R023')
  const { bob, near, far, rest } = await scene()
  const payload = new Uint8Array(50_000)
  let sent = 0
  // Together many windows: a byte of credit that got lost or was granted twice would end or hold up the session.
  for (let round = 0; round < 40; round += 1) {
    for (let i = 0; i < 1 + (round % 7); i += 1, sent += 1)
      near.post('data', payload, { priority: round % 3 === 0 ? 'critical' : 'normal' })
    await until(() => bob.messages.length === sent)
    await rest()
  }
  assert.equal(far.stats.messagesReceived, sent)
  assert.equal(near.stats.queuedBytes, 0)
  const large = new Uint8Array(Math.min(8_000_000, sendQueueBytesMax / 4))
  near.post('data', large)
  await until(() => bob.messages.length === sent + 1)
  assert.equal(bob.messages.at(-1)?.payload.length, large.length)
})

test('keys go on where they were, over updates too', async () => {
  verifies('R029')
  const rekey = { messages: 10, bytes: 1e9, ms: 1e9 }
  const { alice, bob, near, far, rest } = await scene({ rekey })
  for (let i = 1; i <= 35; i += 1) {
    near.post('data', utf8Encode(`${i}`))
    far.post('data', utf8Encode(`${-i}`))
    await until(() => bob.messages.length === i && alice.messages.length === i)
    if (i % 4 === 0) await rest()
  }
  assert.deepEqual([near.stats.rekeysSent, near.stats.rekeysReceived], [3, 3])
  assert.equal(texts(bob).at(-1), '35')
})

test('a session at rest can be closed, expelled and lost', async () => {
  const closing = await scene()
  await closing.rest()
  void closing.near.close()
  await until(() => closing.bob.ended.length === 1 && closing.alice.ended.length === 1)
  const expelling = await scene()
  await expelling.rest()
  expelling.near.expel('SESSION_NOT_TRUSTED')
  await until(() => expelling.bob.ended.length === 1)
  assert.ok(!expelling.near.isOpen && !expelling.far.isOpen)
  assert.throws(() => expelling.near.post('data', new Uint8Array(1)))
  assert.throws(() => expelling.near.exportSecret('test', new Uint8Array(0)))
})

test('a session whose heartbeat needs no ping hibernates again at once', async () => {
  const clock = new VirtualClock()
  // The peer pings so often that this side never has to.
  const { near } = await connect(party({ clock }), party({ clock, heartbeatIntervalMs: 13_000 }))
  await clock.advance(longMs)
  for (let ms = 0; ms < 3 * heartbeatIntervalMs; ms += quietMs) {
    await clock.advance(quietMs)
    await until(() => near.isResting)
  }
  assert.ok(near.isOpen)
  await near.close()
})

test('sessions that began one after the other share their heartbeats', async () => {
  const clock = new VirtualClock()
  const [alice, bob] = [party({ clock }), party({ clock, heartbeatIntervalMs: 1e9 })]
  const sessions: Session[] = []
  for (let i = 0; i < 28; i += 1) {
    sessions.push((await connect(alice, bob)).near)
    await clock.advance(1_000)
  }
  await clock.advance(300_000)
  let beats = 0
  let sent = 0
  const sum = () => sessions.reduce((all, { stats }) => all + stats.recordsSent, 0)
  const first = sum()
  for (let i = 0, last = first; i < 60; i += 1, last = sent) {
    await clock.advance(1_000)
    sent = sum()
    if (sent > last) beats += 1
  }
  // Each has pinged twice in a minute, but at 8 moments of an interval at most.
  assert.ok(sent - first >= 56 && sent - first <= 84, `${sent - first} pings`)
  assert.ok(beats <= 16, `${beats} seconds with pings`)
  assert.ok(sessions.every(({ isOpen }) => isOpen))
})

test('sessions that are pinged in one turn share one record buffer', async () => {
  const [alice, bob] = [party(), party()]
  const sessions: Session[] = []
  for (let i = 0; i < 8; i += 1) sessions.push((await connect(alice, bob)).near)
  const { misses } = alice.environment.buffers
  const pings = sessions.map((session) => session.ping())
  assert.equal(alice.environment.buffers.misses, misses)
  await Promise.all(pings)
  await Promise.all(sessions.map((session) => session.close()))
})
