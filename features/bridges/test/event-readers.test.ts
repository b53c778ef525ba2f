import assert from 'node:assert/strict'
import type { ServerResponse } from 'node:http'
import { Writable } from 'node:stream'
import { test } from 'node:test'
import { mib, silentLogger } from '@myelin/base'
import { VirtualClock } from '@myelin/testkit'
import { BridgeState } from '../src/bridge-state.ts'
import { EventReaders } from '../src/event-readers.ts'
import { readerLagMs } from '../src/limits.ts'

function response(isReading: boolean): ServerResponse {
  const stream = new Writable({ write: (_bytes, _encoding, done) => isReading && done() })
  return Object.assign(stream, { socket: stream, writeHead: () => {} }) as never
}

test('a reader that stands still holds up no other, and loses its stream when it is far behind', {
  tags: ['slow'],
}, async () => {
  const clock = new VirtualClock()
  const state = new BridgeState(clock, silentLogger)
  using readers = new EventReaders(clock, state)
  const [stalled, healthy] = [response(false), response(true)]
  for (const one of [stalled, healthy]) readers.add('from', one)
  const first = readers.tell('from', {})
  await clock.advance(readerLagMs)
  await first
  await readers.tell('from', { payload: 'x'.repeat(16 * mib) })
  assert.equal(stalled.destroyed, false)
  await readers.tell('from', {})
  assert.deepEqual([stalled.destroyed, healthy.destroyed], [true, false])
  assert.match(state.health()[0]?.says ?? '', /has lost its stream/)
})
