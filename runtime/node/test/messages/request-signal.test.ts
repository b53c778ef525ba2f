// What a handler learns about its caller: the deadline, and why the answer is not wanted any more.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { eventually, VirtualClock } from '@myelin/testkit'
import { openPair, waitForAbort } from './request-world.ts'

test('a handler learns that its caller has cancelled, and that counts as no failure', async () => {
  await using pair = await openPair()
  const { caller, worker } = pair
  const handler = waitForAbort(worker)
  const stop = new AbortController()
  const asked = caller.request(worker.id, 'json', 1, { signal: stop.signal })
  const { deadlineMs, isStreamed } = await handler.began
  assert.ok(deadlineMs > Date.now() && deadlineMs <= Date.now() + 60_000)
  assert.equal(isStreamed, false)
  stop.abort(new Error('enough'))
  await assert.rejects(asked, /enough/)
  assert.equal(await handler.code, 'SESSION_REQUEST_CANCELLED')
  await eventually(() => worker.stats().messages.unanswered === 1)
  assert.equal(worker.stats().messages.failed, 0)
})

test('the deadline reaches the handler, which can pass it on', async () => {
  await using first = await openPair()
  await using second = await openPair()
  const last = waitForAbort(second.worker)
  first.worker.handle('json', ({ signal, deadlineMs }) =>
    second.caller.request(second.worker.id, 'json', 1, {
      signal,
      timeoutMs: deadlineMs - Date.now(),
    }),
  )
  const stop = new AbortController()
  const options = { timeoutMs: 3_600_000, signal: stop.signal }
  const asked = first.caller.request(first.worker.id, 'json', 1, options)
  const leftMs = (await last.began).deadlineMs - Date.now()
  assert.ok(leftMs > 3_000_000 && leftMs <= 3_600_002, `${leftMs}`)
  stop.abort()
  await assert.rejects(asked)
  assert.equal(await last.code, 'SESSION_REQUEST_CANCELLED')
})

test('a handler learns that the deadline has passed, and its caller gets the timeout', async () => {
  const clock = new VirtualClock()
  await using pair = await openPair({ clock }, { clock })
  const handler = waitForAbort(pair.worker)
  const asked = pair.caller.request(pair.worker.id, 'json', 1, { timeoutMs: 100 })
  const failed = assert.rejects(asked, { code: 'SESSION_REQUEST_TIMEOUT' })
  assert.equal((await handler.began).deadlineMs, clock.wallMs() + 100)
  await clock.advance(100)
  await failed
  assert.equal(await handler.code, 'SESSION_REQUEST_TIMEOUT')
})

type Pair = Awaited<ReturnType<typeof openPair>>
const endings: Record<string, readonly [string, (pair: Pair) => unknown]> = {
  'its caller closes': ['SESSION_GOING_AWAY', ({ caller }) => caller.close()],
  'its session ends': ['SESSION_CLOSED', ({ caller, worker }) => caller.disconnect(worker.id)],
  'its caller is removed': [
    'SESSION_NOT_TRUSTED',
    ({ caller, worker }) => worker.trust.remove(caller.id),
  ],
  'its agent closes': ['FABRIC_CLOSED', ({ worker }) => worker.close({ drainMs: 3_600_000 })],
}

for (const [what, [code, end]] of Object.entries(endings)) {
  test(`a handler learns that ${what}`, async () => {
    await using pair = await openPair()
    const handler = waitForAbort(pair.worker)
    const failed = assert.rejects(pair.caller.request(pair.worker.id, 'json', 1))
    await handler.began
    await end(pair)
    assert.equal(await handler.code, code)
    await failed
  })
}

test('a handler that goes on while its agent closes still answers', async () => {
  await using pair = await openPair()
  pair.worker.handle('json', async ({ signal }) => {
    const aborted = once(signal, 'abort')
    void pair.worker.close()
    await aborted
    return 'done'
  })
  assert.equal((await pair.caller.request(pair.worker.id, 'json', 1)).payload, 'done')
})

test('the signal of a message aborts when the agent closes, and not with its session', async () => {
  await using pair = await openPair()
  const { caller, worker } = pair
  const handler = waitForAbort(worker)
  await caller.send(worker.id, 'json', 1)
  const { signal, deadlineMs } = await handler.began
  await caller.close()
  await eventually(() => worker.peers().length === 0)
  assert.deepEqual([signal.aborted, deadlineMs], [false, Infinity])
  await worker.close()
  assert.equal(await handler.code, 'FABRIC_CLOSED')
})

test('mail whose handler stops because the agent closes has not failed', async () => {
  await using pair = await openPair({ mailbox: { attemptsMax: 1 } })
  const { caller, worker } = pair
  const began = Promise.withResolvers<void>()
  worker.handle('json', ({ signal }) => {
    began.resolve()
    return setTimeout(3_600_000, undefined, { signal })
  })
  await caller.send(worker.id, 'json', 1, { receipt: 'stored' })
  await began.promise
  // This is the first step of closing, while mail is still handled.
  await Reflect.get(worker, 'fabric').drain.run(undefined)
  await caller.sessions.ping(worker.id)
  assert.deepEqual(worker.mail.box.deadLetters(), [])
})

test('a stream handler learns that the peer has cancelled, and that counts as no failure', async () => {
  await using pair = await openPair()
  const { caller, worker } = pair
  const thrown = Promise.withResolvers<unknown>()
  worker.handleStream('data', async (stream) => {
    try {
      for (;;) if (!stream.write(new Uint8Array(60_000))) await stream.drained()
    } catch (error) {
      thrown.resolve(error)
      throw error
    }
  })
  for await (const _ of await caller.stream(worker.id, 'data')) break
  assert.match(String(await thrown.promise), /the peer has cancelled the stream/)
  await caller.sessions.ping(worker.id)
  assert.equal(worker.stats().messages.failed, 0)
})
