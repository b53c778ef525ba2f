import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import type { Gate } from '@myelin/guard'
import type { Session } from '@myelin/session'
import { VirtualClock } from '@myelin/testkit'
import { Link } from '../../connections/src/links.ts'
import { roomOf } from '../src/messages/room.ts'

interface Peer {
  readonly answers: boolean
  /** Bytes that it reads each second. */
  readonly reads: number
}

/** A session whose queue is full. */
function fullLink(clock: VirtualClock, { answers, reads }: Peer) {
  const beganMs = clock.monotonicMs()
  const session = {
    get stats() {
      return { bytesReceived: answers ? clock.monotonicMs() - beganMs : 0 }
    },
    get deliveredBytes() {
      return ((clock.monotonicMs() - beganMs) / 1000) * reads
    },
    isOpen: true,
    outageMs: 0,
    ping: () => (answers ? Promise.resolve(1) : new Promise(() => {})),
    copyQueued() {},
  } as unknown as Session
  return new Link(session, { gate: () => ({}) as Gate }, { handshakeMs: 1, openedMs: 0 })
}

async function waited(peer: Peer, drainsAfterMs = Number.POSITIVE_INFINITY) {
  const clock = new VirtualClock()
  const link = fullLink(clock, peer)
  const copies = mock.method(link.session, 'copyQueued').mock
  clock.setTimer(drainsAfterMs, () => link.release())
  const beganMs = clock.monotonicMs()
  let ms: number | undefined
  const waiting = roomOf(link, { clock }).then(() => {
    ms = clock.monotonicMs() - beganMs
  })
  await clock.advance(120_000)
  link.release()
  const wasStuck = link.isStuck
  await waiting
  if (wasStuck) assert.ok(copies.callCount() > 0, 'the caller may reuse its payload')
  await clock.advance(0)
  assert.equal(link.isStuck, false, 'who reads again is waited for again')
  return { ms, wasStuck }
}

test('a peer that stands still is waited for a second, one that only answers ten', async () => {
  assert.deepEqual(await waited({ answers: false, reads: 0 }), { ms: 1000, wasStuck: true })
  assert.deepEqual(await waited({ answers: true, reads: 0 }), { ms: 10_000, wasStuck: true })
})

test('a slow peer that reads sets the pace', async () => {
  const slow = { answers: true, reads: 50_000 }
  assert.deepEqual(await waited(slow, 60_000), { ms: 60_000, wasStuck: false })
})

test('whoever waits may stop', async () => {
  const clock = new VirtualClock()
  const link = fullLink(clock, { answers: true, reads: 1e6 })
  const stop = new AbortController()
  const refused = assert.rejects(roomOf(link, { clock, signal: stop.signal }), /enough/)
  stop.abort(new Error('enough'))
  await clock.advance(5000)
  await refused
})
