// Deadlines, cancellation and streamed answers between sessions, on the ways that are out of the ordinary.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  AnswerReader,
  defaultAbilities,
  type EarlyOffer,
  type IncomingMessage,
  Resumptions,
  type ServedRequest,
  type Session,
} from '@myelin/session'
import { VirtualClock } from '@myelin/testkit'
import { dataWindowBytesMin } from '../src/limits.ts'
import { connect, type Party, party, until } from './pair.ts'
import { attempt, bytes } from './scene.ts'

const abilities = { ...defaultAbilities, extensions: ['early-data'] } as const

/** Bob keeps what arrives, and answers nothing. */
function parties(ofBob = {}) {
  const clock = new VirtualClock()
  const alice = party({ clock, abilities, resumptions: new Resumptions({ clock }) })
  const bob = party({ clock, abilities, resumptions: new Resumptions({ clock }), ...ofBob })
  bob.holds = true
  return { clock, alice, bob }
}

function servedAt(bob: Party, index = 0): ServedRequest {
  return bob.messages[index]?.served as ServedRequest
}

function abortable(session: Session, payload: Uint8Array): () => void {
  const stop = new AbortController()
  session.request('data', payload, { signal: stop.signal }).catch(() => {})
  return () => stop.abort()
}

test('a request that is cancelled in the queue never leaves, and the next tells the time that is left', async () => {
  const { clock, alice, bob } = parties({ dataWindowBytes: dataWindowBytesMin })
  const { near } = await connect(alice, bob)
  for (let i = 0; i < 10; i += 1) near.post('data', new Uint8Array(60_000))
  const cancel = abortable(near, bytes('cancelled'))
  near.request('data', bytes('wanted'), { timeoutMs: 5000 }).catch(() => {})
  await clock.advance(2000)
  cancel()
  bob.onMessage = (message) => void (message.kind === 'message' && message.release())
  for (const message of bob.messages) message.release()
  await until(() => bob.messages.length > 10)
  assert.deepEqual(bob.messages[10]?.payload, bytes('wanted'))
  assert.equal(servedAt(bob, 10).remainingMs, 3000)
})

test('a long request that is cancelled on its way arrives cancelled', async () => {
  const { alice, bob } = parties()
  const { near } = await connect(alice, bob)
  abortable(near, new Uint8Array(2 * dataWindowBytesMin))()
  await until(() => bob.messages.length === 1)
  assert.equal(servedAt(bob).isCancelled, true)
})

test('a request with a note is compressed like any other', async () => {
  const { alice, bob } = parties()
  const { near } = await connect(alice, bob)
  await near.ping()
  const { bytesSent } = near.stats
  near.request('data', new Uint8Array(50_000), { timeoutMs: 5000 }).catch(() => {})
  await until(() => bob.messages.length === 1)
  assert.ok(near.stats.bytesSent - bytesSent < 5000)
})

test('a peer cancels only its own requests', async () => {
  const { clock, alice, bob } = parties()
  const sessions = [await connect(alice, bob), await connect(party({ clock, abilities }), bob)]
  const [cancel] = sessions.map(({ near }, index) => abortable(near, Uint8Array.of(index)))
  await until(() => bob.messages.length === 2)
  assert.equal(bob.messages[0]?.id, bob.messages[1]?.id)
  cancel?.()
  await until(() => bob.messages.some(({ served }) => served?.isCancelled))
  for (const { payload, served } of bob.messages)
    assert.equal(served?.isCancelled, payload[0] === 0)
})

test('the deadline passes although the caller stands still', async () => {
  const { clock, bob } = parties()
  const { near } = await connect(party({ clock: new VirtualClock(), abilities }), bob)
  near.request('data', bytes('x'), { timeoutMs: 5000 }).catch(() => {})
  await until(() => bob.messages.length === 1)
  let calls = 0
  servedAt(bob).watch(() => (calls += 1))
  await clock.advance(4999)
  assert.equal(calls, 0)
  await clock.advance(1)
  assert.deepEqual([calls, servedAt(bob).reason().code], [1, 'SESSION_REQUEST_TIMEOUT'])
})

test('a request of the first packet gets its deadline, keeps its session awake and can be cancelled', async () => {
  const { clock, alice, bob } = parties()
  await attempt(alice, bob)
  const stop = new AbortController()
  const early: EarlyOffer = {
    message: { type: 'data', payload: bytes('early'), isRequest: true },
    request: { timeoutMs: 100_000, signal: stop.signal },
    isAllowed: () => true,
    taken: () => {},
  }
  await attempt(alice, bob, { early })
  await until(() => servedAt(bob)?.remainingMs === 100_000)
  await clock.advance(10_000)
  stop.abort()
  await until(() => servedAt(bob).isCancelled)
})

test('a peer that sends parts without credit loses its session', async () => {
  const { alice, bob } = parties()
  const { near } = await connect(alice, bob)
  bob.onMessage = (message) => {
    for (let i = 0; i < 17; i += 1) message.replyPart(bytes('x'), 'data')
  }
  let parts = 0
  const asked = near.request('data', bytes('x'), {}, () => (parts += 1))
  await assert.rejects(asked, { code: 'SESSION_FLOW_CONTROL' })
  assert.equal(parts, 16)
})

test('a reader waits stallMs for each value and any time for all', async () => {
  const { clock, alice, bob } = parties()
  const { near } = await connect(alice, bob)
  const reader = new AnswerReader<IncomingMessage>(
    { stallMs: 60_000 },
    {
      clock,
      ask: async (limits, sink) => void (await near.request('data', bytes('x'), limits, sink)),
      decode: (part) => part,
    },
  )
  for (let i = 0; i < 2; i += 1) {
    const next = reader.next()
    await clock.advance(59_000)
    await until(() => bob.messages.length === 1)
    bob.messages[0]?.replyPart(bytes('x'), 'data')
    await next
  }
  const late = assert.rejects(reader.next(), {
    code: 'SESSION_REQUEST_TIMEOUT',
    message: /raise stallMs/,
  })
  await clock.advance(60_000)
  await late
  await until(() => servedAt(bob).reason().code === 'SESSION_REQUEST_TIMEOUT')
})
