// What becomes of a message at its handler, where the peer makes it hard.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Logger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { type Gate, SecurityLog } from '@myelin/guard'
import { AgentKeys } from '@myelin/identity'
import { VirtualClock, verifies } from '@myelin/testkit'
import { builtInMessageTypes } from '@myelin/wire'
import { Drain } from '../../connections/src/drain.ts'
import { FabricError, failureNumbers } from '../../connections/src/errors.ts'
import type { Deliverable } from '../src/messages/deliverable.ts'
import { Dispatcher } from '../src/messages/dispatcher.ts'
import { Shedding } from '../src/messages/shedding.ts'

const from = AgentKeys.generate(systemRandom).agent
const allowing = { incoming: () => 'allowed' } as unknown as Gate

function scene() {
  const lines: string[] = []
  const logger: Logger = { log: (_, event) => void lines.push(event), child: () => logger }
  const clock = new VirtualClock()
  const shedding = new Shedding(() => {})
  const dispatcher = new Dispatcher({
    clock,
    drain: new Drain(clock),
    self: AgentKeys.generate(systemRandom).agent,
    types: builtInMessageTypes(),
    log: new SecurityLog(clock, logger),
    logger,
    shedding,
    held: { messages: 100, bytes: 1_000_000 },
  })
  return { dispatcher, shedding, lines }
}

test('the answer to a peer that reads none is dropped and counted, with no error and no line in the log', () => {
  verifies('R067')
  const { dispatcher, lines } = scene()
  let handled = 0
  dispatcher.handle('echo', ({ payload }) => {
    handled += 1
    return payload
  })
  const said = { replies: 0, failures: 0, released: 0 }
  let room = 10
  const request: Deliverable = {
    kind: 'request',
    type: 'echo',
    payload: new Uint8Array(10),
    timestampMs: 0,
    priority: 'normal',
    release: () => {
      said.released += 1
    },
    canReply: (bytes) => bytes <= room,
    reply: () => {
      said.replies += 1
      return true
    },
    fail: () => {
      said.failures += 1
      return true
    },
  }
  dispatcher.dispatch(request, from, allowing)
  room = 9
  for (let i = 0; i < 3; i += 1) dispatcher.dispatch(request, from, allowing)
  assert.deepEqual(said, { replies: 1, failures: 0, released: 4 })
  assert.equal(handled, 4)
  assert.deepEqual(dispatcher.counts, {
    handled: 4,
    unhandled: 0,
    refused: 0,
    failed: 0,
    unanswered: 3,
  })
  assert.deepEqual(lines, [])
})

test('the handler of * has what nobody else takes, and may leave it to nobody', () => {
  const { dispatcher, lines } = scene()
  const heard: string[] = []
  const failures: number[] = []
  const send = (type: string, kind: 'message' | 'request' = 'message') =>
    dispatcher.dispatch(
      {
        kind,
        type,
        payload: new Uint8Array(1),
        timestampMs: 0,
        priority: 'normal',
        isAcknowledged: true,
        release: () => {},
        reply: () => true,
        fail: (code) => failures.push(code) > 0,
      },
      from,
      allowing,
    )
  dispatcher.handle('echo', () => void heard.push('echo'))
  const last = dispatcher.handle('*', ({ type, kind }) => {
    if (kind === 'request') throw new FabricError('FABRIC_NO_HANDLER', 'requests are not ours')
    heard.push(`* ${type}`)
  })
  assert.throws(() => dispatcher.handle('*', () => {}), { code: 'FABRIC_HANDLER_EXISTS' })
  assert.equal(dispatcher.takes('data'), false, 'mail waits for a handler of its type')
  send('echo')
  send('data')
  send('data', 'request')
  last[Symbol.dispose]()
  send('data')
  assert.deepEqual(heard, ['echo', '* data'])
  assert.deepEqual(failures, [failureNumbers.FABRIC_NO_HANDLER, failureNumbers.FABRIC_NO_HANDLER])
  assert.deepEqual([dispatcher.counts.handled, dispatcher.counts.unhandled], [2, 2])
  assert.deepEqual(lines, [], 'nothing has gone wrong')
})

test('while memory is very short, a peer with many running handlers may send only urgent messages', async () => {
  verifies('R084')
  const { dispatcher, shedding } = scene()
  const finished = Promise.withResolvers<void>()
  let begun = 0
  dispatcher.handle('data', () => {
    begun += 1
    return finished.promise
  })
  const failures: number[] = []
  const send = (priority: Deliverable['priority']) =>
    dispatcher.dispatch(
      {
        kind: 'request',
        type: 'data',
        payload: new Uint8Array(10),
        timestampMs: 0,
        priority,
        release: () => {},
        reply: () => true,
        fail: (code) => failures.push(code) > 0,
      },
      from,
      allowing,
    )
  shedding.relieve('severe')
  for (let i = 0; i < 10; i += 1) send('normal')
  assert.ok(begun > 0 && begun < 10)
  assert.deepEqual(new Set(failures), new Set([failureNumbers.FABRIC_OVERLOADED]))
  const before = begun
  for (const priority of ['high', 'critical'] as const) send(priority)
  assert.equal(begun, before + 2)
  finished.resolve()
  await dispatcher.idle()
  send('normal')
  assert.equal(begun, before + 3)
  shedding.relieve('none')
  for (let i = 0; i < 10; i += 1) send('low')
  assert.equal(begun, before + 13)
})
