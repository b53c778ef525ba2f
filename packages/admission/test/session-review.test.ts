import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerInfo } from '@myelin/fabric'
import type { Session } from '@myelin/session'
import { VirtualClock } from '@myelin/testkit'
import { type ReviewParts, reviewSessions } from '../src/session-review.ts'

function scene() {
  const clock = new VirtualClock()
  const session = { peer: { agent: 'bob' } } as unknown as Session
  const expiresMs = clock.wallMs() + 3_600_000
  const peer = { agent: 'bob', expiresMs } as unknown as PeerInfo
  const said: string[] = []
  const state: {
    found: ReturnType<ReviewParts['judge']['review']>
    changed: (isGain?: boolean) => void
  } = {
    found: undefined,
    changed: () => {},
  }
  const parts: ReviewParts = {
    clock,
    guard: {
      watch: (watcher) => {
        state.changed = (isGain = false) => watcher(isGain)
        return { [Symbol.dispose]: () => {} }
      },
    },
    judge: { review: () => state.found },
    agent: {
      expel: (judge) => said.push(judge(session)?.reason ?? 'stays'),
      disconnect: async () => void said.push('disconnected'),
      peers: () => [peer],
      watchPeers: (listener) => {
        listener({ kind: 'connected', peer, handshakeMs: 1, isResumed: false, attempt: 0 })
        return { [Symbol.dispose]: () => {} }
      },
    },
  }
  return { clock, parts, said, state }
}

test('what ends a certificate without a word is noticed within a minute', async () => {
  const { clock, parts, said, state } = scene()
  using _review = reviewSessions(parts)
  await clock.advance(60_000)
  state.found = { code: 'SESSION_CERTIFICATE', reason: 'revocation_unknown' }
  await clock.advance(60_000)
  assert.deepEqual(said, ['stays', 'stays', 'revocation_unknown'])
})

test('several changes of one turn cause one look, and other roles another session', async () => {
  const { clock, parts, said, state } = scene()
  using _review = reviewSessions(parts)
  await clock.advance(0)
  state.found = 'changed'
  state.changed()
  state.changed()
  await clock.advance(0)
  assert.deepEqual(said, ['stays', 'disconnected', 'stays'])
})

test('new members cause one review together, and a loss does not wait for it', async () => {
  const { clock, parts, said, state } = scene()
  using _review = reviewSessions(parts)
  for (let member = 0; member < 100; member += 1) {
    state.changed(true)
    await clock.advance(10)
  }
  assert.equal(said.length, 1, 'only that of the arrival')
  await clock.advance(5_000)
  assert.equal(said.length, 2)
  state.changed(true)
  state.changed(false)
  await clock.advance(0)
  assert.equal(said.length, 3)
})
