// Cancellation, deadlines and streamed answers at the door.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { DoorClient } from '@myelin/fixtures/agents/door-client'
import { attempt, calling, openDoorWorld } from '@myelin/fixtures/agents/door-world'
import { eventually } from '@myelin/testkit'
import {
  type DoorFrame,
  op,
  streamedFlag,
} from '../../../../packages/door/src/protocol/door-frame.ts'
import { countWithoutEnd, waitForAbort } from '../messages/request-world.ts'

const json = (value: unknown) => Buffer.from(JSON.stringify(value))
const asking = (peer: string) => ({ op: op.request, id: 7, peer, type: 'json', payload: json(0) })

async function next(client: DoorClient, expected: number): Promise<DoorFrame> {
  const frame = await client.next()
  assert.equal(frame?.op, expected, `${frame?.payload}`)
  return frame
}

async function codeOf(client: DoorClient, expected: number): Promise<string> {
  return JSON.parse(`${(await next(client, expected)).payload}`).code
}

/** A program that handles `json`. */
async function listener(options: object, limits = {}) {
  const world = await openDoorWorld()
  const client = await world.program(limits)
  assert.equal(await attempt(client, { op: op.listen, id: 3, type: 'json' }, options), 'ok')
  return { ...world, client }
}

test('a program cancels its request, and one that leaves cancels them all', async () => {
  await using world = await openDoorWorld()
  const [atAlice, atBob] = [waitForAbort(world.alice), waitForAbort(world.bob)]
  const client = await world.program()
  client.send(asking(world.alice.id))
  client.send({ ...asking(world.bob.id), id: 8 })
  await Promise.all([atAlice.began, atBob.began])
  client.send({ op: op.cancel, id: 99 })
  client.send({ op: op.cancel, id: 7 })
  assert.equal(await codeOf(client, op.fail), 'SESSION_REQUEST_CANCELLED')
  assert.equal(await atAlice.code, 'SESSION_REQUEST_CANCELLED')
  assert.equal((await atBob.began).signal.aborted, false)
  client.end()
  assert.equal(await atBob.code, 'SESSION_REQUEST_CANCELLED')
})

test('a program learns the deadline of a request, and why it was cancelled', async () => {
  await using world = await listener({ isCancellable: true })
  const { client, alice, host } = world
  const stop = new AbortController()
  const asked = alice.request(host.id, 'json', 0, { signal: stop.signal, timeoutMs: 500_000 })
  const request = await next(client, op.request)
  const { timeoutMs } = JSON.parse(request.options)
  assert.ok(timeoutMs > 400_000 && timeoutMs <= 500_000)
  stop.abort()
  await assert.rejects(asked)
  const cancel = await next(client, op.cancel)
  assert.equal(cancel.id, request.number)
  assert.equal(JSON.parse(`${cancel.payload}`).code, 'SESSION_REQUEST_CANCELLED')
  client.send({ op: op.fail, id: request.number })

  const last = alice.request(host.id, 'json', 0, { timeoutMs: Infinity })
  const { number, options } = await next(client, op.request)
  assert.equal(options, '{}')
  const closed = host.close()
  assert.equal(await codeOf(client, op.cancel), 'FABRIC_CLOSED')
  client.send({ op: op.answer, id: number, payload: json('in time') })
  assert.equal((await last).payload, 'in time')
  await closed
})

test('a program of release 0.1 gets nothing new, and no request that was cancelled while it waited', async () => {
  await using world = await listener({ credit: 1 })
  const { client, alice, host } = world
  const stop = new AbortController()
  const gone = [1, 2].map((n) => alice.request(host.id, 'json', n, { signal: stop.signal }))
  const first = await next(client, op.request)
  const values = Array.fromAsync(alice.requestStream(host.id, 'json', 3))
  stop.abort()
  await Promise.allSettled(gone)
  await eventually(() => host.stats().messages.unanswered === 1)
  client.send({ op: op.answer, id: first.number })
  client.send({ op: op.credit, id: 3, number: 10_000 })
  const { flags, options, payload, number } = await next(client, op.request)
  assert.deepEqual([first.options, flags, options, `${payload}`], ['', 0, '', '3'])
  client.send({ op: op.answer, id: number, payload: json('one') })
  assert.deepEqual(
    (await values).map((value) => value.payload),
    ['one'],
  )
})

test('a program reads a streamed answer as far as its credit goes, and cancels it without any', async () => {
  await using world = await openDoorWorld()
  const counter = countWithoutEnd(world.alice)
  const client = await world.program()
  client.send({ ...asking(world.alice.id), flags: streamedFlag, options: '{"credit":1}' })
  for (let i = 0; i < 3; i += 1) {
    const { id, peer, type, payload, bytes } = await next(client, op.part)
    assert.deepEqual([id, peer, type, `${payload}`], [7, world.alice.id, 'json', `${i}`])
    assert.equal(await attempt(client, calling('status')), 'ok')
    if (i < 2) client.send({ op: op.credit, id: 7, number: bytes })
  }
  client.send({ op: op.cancel, id: 7 })
  assert.equal(await codeOf(client, op.fail), 'SESSION_REQUEST_CANCELLED')
  assert.equal(await counter.ended, 'SESSION_REQUEST_CANCELLED')
  assert.equal(counter.made, 16)

  world.bob.handle('json', () => 'one')
  client.send({ ...asking(world.bob.id), flags: streamedFlag })
  assert.equal(`${(await next(client, op.part)).payload}`, '"one"')
  assert.equal((await next(client, op.answer)).payload.length, 0)
})

test('a program that loses its right to a streamed answer is told once', async () => {
  await using world = await openDoorWorld()
  const counter = countWithoutEnd(world.alice)
  const client = await world.program()
  client.send({ ...asking(world.alice.id), flags: streamedFlag, options: '{"credit":1}' })
  await next(client, op.part)
  assert.equal(await attempt(client, { op: op.hello }, { version: 1, types: ['other'] }), 'ok')
  assert.equal(await codeOf(client, op.fail), 'NODE_DOOR_FORBIDDEN')
  await counter.ended
  assert.equal(await attempt(client, calling('status')), 'ok')
})

test('a program streams more than its first credit, and ends cleanly', async () => {
  await using world = await listener({ isCancellable: true })
  const { client, alice, host } = world
  const values = Array.fromAsync(alice.requestStream(host.id, 'json', 0))
  const { flags, number: id, options } = await next(client, op.request)
  assert.equal(flags, streamedFlag)
  let { credit } = JSON.parse(options)
  for (let i = 0; i < 10_000; i += 1) {
    while (credit <= 0) credit += (await next(client, op.credit)).number
    client.send({ op: op.part, id, payload: json(i) })
    credit -= 20 + json(i).length
  }
  client.send({ op: op.end, id })
  assert.deepEqual(
    (await values).map(({ payload }) => payload),
    [...Array(10_000).keys()],
  )
})

const troubles: Record<string, (client: DoorClient, id: number) => unknown> = {
  fails: (client, id) => client.send({ op: op.fail, id }),
  leaves: (client) => client.end(),
  'exceeds its credit': (client, id) => {
    for (let i = 0; i < 50; i += 1)
      client.send({ op: op.part, id, payload: json('x'.repeat(99_000)) })
  },
  'uses a type that it may not': async (client, id) => {
    client.send({ op: op.part, id, type: 'data' })
    assert.equal(await codeOf(client, op.cancel), 'NODE_DOOR_FORBIDDEN')
    client.send({ op: op.end, id })
  },
}

for (const [what, cause] of Object.entries(troubles)) {
  test(`a program that ${what} in the middle of its answer gives the reader an error`, async () => {
    await using world = await listener({ isCancellable: true }, { types: ['json'] })
    const values = world.alice.requestStream(world.host.id, 'json', 0)
    const first = values.next()
    const { number: id } = await next(world.client, op.request)
    world.client.send({ op: op.part, id, payload: json(1) })
    assert.equal((await first).value.payload, 1)
    await cause(world.client, id)
    await assert.rejects(Array.fromAsync(values), { code: 'FABRIC_HANDLER_FAILED' })
  })
}

test('a plain request to a program that only streams says what to do', async () => {
  await using world = await listener({ isCancellable: true })
  const asked = world.alice.request(world.host.id, 'json', 0)
  const { number: id } = await next(world.client, op.request)
  world.client.send({ op: op.fail, id, payload: json({ code: 'FABRIC_ANSWER_STREAMED' }) })
  await assert.rejects(asked, { code: 'FABRIC_ANSWER_STREAMED' })
})
