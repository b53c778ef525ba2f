// Handlers that are generators, and `requestStream`.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Refusal, reply } from '@myelin/fabric'
import { countWithoutEnd, openPair } from './request-world.ts'

/** The payloads, and then the code of the error if there is one. */
async function read(values: AsyncIterable<{ payload: unknown }>): Promise<unknown[]> {
  const all: unknown[] = []
  try {
    for await (const { payload } of values) all.push(payload)
  } catch (error) {
    all.push((error as { code: string }).code)
  }
  return all
}

test('the values of a generator arrive in order, each with its type', async () => {
  await using pair = await openPair()
  const { caller, worker } = pair
  worker.handle<number>('json', async function* ({ payload }) {
    for (let i = 0; i < payload; i += 1) yield i
    if (payload > 0) yield reply('data', new Uint8Array(200_000).fill(7))
  })
  const parts = await Array.fromAsync(caller.requestStream(worker.id, 'json', 2000))
  const last = parts.pop()
  assert.deepEqual(
    parts.map(({ payload }) => payload),
    [...Array(2000).keys()],
  )
  assert.deepEqual([last?.type, last?.from], ['data', worker.id])
  assert.equal(Buffer.compare(last?.payload as Uint8Array, Buffer.alloc(200_000, 7)), 0)
  assert.deepEqual(await read(caller.requestStream(worker.id, 'json', 0)), [])
})

test('a generator may use its buffer again', async () => {
  await using pair = await openPair()
  pair.worker.handle('data', function* () {
    const buffer = new Uint8Array(100_000)
    for (let i = 0; i < 40; i += 1) yield buffer.fill(i)
  })
  const parts = await read(pair.caller.requestStream(pair.worker.id, 'data', new Uint8Array(0)))
  assert.equal(parts.length, 40)
  for (const [i, part] of parts.entries())
    assert.equal(Buffer.compare(part as Uint8Array, Buffer.alloc(100_000, i)), 0)
})

test('a generator waits for its reader, holds up nothing else, and ends when the loop is left', async () => {
  await using pair = await openPair()
  const { caller, worker } = pair
  const counter = countWithoutEnd(worker)
  worker.handle('echo', ({ payload }) => payload)
  for await (const _ of caller.requestStream(worker.id, 'json', 0)) {
    for (let i = 0; i < 5; i += 1) await caller.request(worker.id, 'echo', new Uint8Array(1))
    assert.equal(counter.made, 16)
    break
  }
  assert.equal(await counter.ended, 'SESSION_REQUEST_CANCELLED')
  assert.equal(counter.made, 16)
})

test('a signal ends the loop at once, also with values at hand', async () => {
  await using pair = await openPair()
  const counter = countWithoutEnd(pair.worker)
  const stop = new AbortController()
  const parts = pair.caller.requestStream(pair.worker.id, 'json', 0, { signal: stop.signal })
  await parts.next()
  stop.abort({ code: 'ENOUGH' })
  assert.equal(await counter.ended, 'SESSION_REQUEST_CANCELLED')
  assert.deepEqual(await read(parts), ['ENOUGH'])
})

for (const priority of ['low', 'normal', 'critical'] as const) {
  test(`an error of the handler follows its values, with the priority ${priority}`, async () => {
    await using pair = await openPair()
    const large = 'x'.repeat(600_000)
    pair.worker.handle('json', async function* ({ payload }) {
      yield 1
      yield large
      throw payload === 'refuse' ? new Refusal('no') : new Error('broken')
    })
    const ask = (what: string) =>
      read(pair.caller.requestStream(pair.worker.id, 'json', what, { priority }))
    assert.deepEqual(await ask('break'), [1, large, 'FABRIC_HANDLER_FAILED'])
    assert.deepEqual(await ask('refuse'), [1, large, 'FABRIC_HANDLER_REFUSED'])
  })
}

test('a closing agent lets a streamed answer end', async () => {
  await using pair = await openPair()
  pair.worker.handle('json', async function* ({ signal }) {
    yield 1
    void pair.worker.close()
    await pair.caller.sessions.ping(pair.worker.id)
    yield signal.aborted
  })
  assert.deepEqual(await read(pair.caller.requestStream(pair.worker.id, 'json', 0)), [1, false])
})

test('a generator that returns because its agent closes gives no clean end', async () => {
  await using pair = await openPair()
  pair.worker.handle('json', async function* ({ signal }) {
    yield 1
    void pair.worker.close({ drainMs: 50 })
    await new Promise((resolve) => signal.addEventListener('abort', resolve))
  })
  const parts = await read(pair.caller.requestStream(pair.worker.id, 'json', 0))
  assert.deepEqual(parts, [1, 'FABRIC_HANDLER_FAILED'])
})

test('the end of the session is an error for the reader, and ends the generator', async () => {
  await using pair = await openPair()
  const counter = countWithoutEnd(pair.worker)
  const parts = pair.caller.requestStream(pair.worker.id, 'json', 0)
  await parts.next()
  await pair.worker.disconnect(pair.caller.id)
  assert.equal((await read(parts)).at(-1), 'SESSION_CLOSED')
  assert.equal(await counter.ended, 'SESSION_CLOSED')
})

test('a plain handler gives one value, and a plain request to a generator says what to do', async () => {
  await using pair = await openPair()
  const { caller, worker } = pair
  const plain = worker.handle('json', () => 'one')
  assert.deepEqual(await read(caller.requestStream(worker.id, 'json', 0)), ['one'])
  plain[Symbol.dispose]()
  assert.deepEqual(await read(caller.requestStream(worker.id, 'json', 0)), ['FABRIC_NO_HANDLER'])
  const counter = countWithoutEnd(worker)
  await assert.rejects(caller.request(worker.id, 'json', 0), {
    code: 'FABRIC_ANSWER_STREAMED',
    message: /requestStream/,
  })
  assert.equal(counter.made, 0)
})

test('permissions decide about a streamed answer as about any request', async () => {
  const member = { sends: ['echo'], receives: ['*'] }
  await using pair = await openPair({ policy: { member } })
  const counter = countWithoutEnd(pair.worker)
  const parts = await read(pair.caller.requestStream(pair.worker.id, 'json', 0))
  assert.deepEqual([parts, counter.made], [['FABRIC_FORBIDDEN'], 0])
})

test('a generator runs to its end before a message counts as handled', async () => {
  await using pair = await openPair()
  let steps = 0
  pair.worker.handle('json', async function* () {
    for (; steps < 3; steps += 1) yield steps
  })
  await pair.caller.send(pair.worker.id, 'json', 0, { delivery: 'at-least-once' })
  assert.equal(steps, 3)
})

test('an agent passes a streamed answer on, and the cancellation back', async () => {
  await using first = await openPair()
  await using second = await openPair()
  const counter = countWithoutEnd(second.worker)
  first.worker.handle('json', async function* ({ signal }) {
    for await (const part of second.caller.requestStream(second.worker.id, 'json', 0, { signal }))
      yield part.payload
  })
  for await (const { payload } of first.caller.requestStream(first.worker.id, 'json', 0))
    if (payload === 100) break
  assert.equal(await counter.ended, 'SESSION_REQUEST_CANCELLED')
})
