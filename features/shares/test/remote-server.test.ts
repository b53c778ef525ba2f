// The using side of a tool server, with breaks and silences at exact moments.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { Loose } from '@myelin/fixtures/shares/line-client'
import { VirtualClock } from '@myelin/testkit'
import { messageBytesMax } from '../src/limits.ts'
import type { Link } from '../src/link.ts'
import { messageLines } from '../src/mcp/message-bytes.ts'
import { cancelled, listen, metaKeys } from '../src/mcp/messages.ts'
import { RemoteServer } from '../src/mcp/remote-server.ts'
import { linkPair } from './memory-links.ts'

const slow = { tags: ['slow'] }
const ping = (id: unknown) => ({ id, method: 'ping' })
const closed = { method: 'myelin/closed', params: { reason: 'gone' } }
const greeting = { protocolVersion: '2025-06-18', capabilities: { tools: { listChanged: true } } }

function using(t: TestContext) {
  const [clock, notes] = [new VirtualClock(), [] as string[]]
  const end = () => {
    const [[link, far], heard] = [linkPair(), [] as Loose[]]
    const read = async () => {
      for await (const line of messageLines(link.reader)) heard.push(JSON.parse(`${line}`))
    }
    read().catch(() => {})
    const say = async (...messages: object[]) => {
      for (const one of messages)
        await link.write(`${JSON.stringify({ jsonrpc: '2.0', ...one })}\n`)
      await clock.advance(0)
    }
    return { link, far, say, take: () => heard.splice(0) }
  }
  const [client, attempts] = [end(), [] as PromiseWithResolvers<Link>[]]
  const open = () => attempts[attempts.push(Promise.withResolvers()) - 1]!.promise
  const remote = new RemoteServer({
    title: 'ann/it',
    client: client.far,
    clock,
    open,
    note: (text) => notes.push(text),
  })
  const ended = remote.serve(t.signal).then(
    () => 'in order',
    ({ message }) => message,
  )
  const accept = async () => {
    const server = end()
    attempts.shift()!.resolve(server.far)
    await clock.advance(0)
    return server
  }
  /** A session in which these requests have succeeded, and which then breaks. */
  const breakAfter = async (...requests: object[]) => {
    const server = await accept()
    for (const request of [{ method: 'initialize' }, ...requests]) {
      await client.say({ id: 0, ...request })
      await server.say({ id: 0, result: greeting })
    }
    await server.say(closed)
    client.take()
  }
  return { clock, notes, client, attempts, remote, ended, accept, breakAfter }
}

test('a call that is cancelled before there is a connection is never sent', slow, async (t) => {
  const { client, accept } = using(t)
  await client.say(
    { id: 1, method: 'tools/call' },
    { method: cancelled, params: { requestId: 1 } },
    ping(1),
  )
  assert.deepEqual(
    (await accept()).take().map(({ method }) => method),
    [cancelled, 'ping'],
  )
})

test('a handshake waits for a share that is away, and keeps its order', slow, async (t) => {
  const { clock, client, attempts, accept } = using(t)
  await client.say({ id: 0, method: 'initialize' }, { method: 'notifications/initialized' })
  await client.say({ id: 1, method: 'tools/call' }, ping(2))
  for (const code of ['SHARE_BROKEN', 'SHARE_REFUSED', 'SHARE_BUSY', 'SHARE_FAILED']) {
    attempts.shift()!.reject(Object.assign(new Error('away'), { code }))
    await clock.advance(0)
    if (code === 'SHARE_BUSY') await client.say({ method: cancelled, params: { requestId: 1 } })
    await clock.advance(1000)
  }
  assert.deepEqual(
    [client.take(), (await accept()).take().map(({ method }) => method)],
    [[], ['initialize', 'notifications/initialized', 'ping', cancelled]],
  )
})

test('each unsent call waits ten seconds, and is not sent after it has failed', slow, async (t) => {
  const { clock, client, attempts, accept } = using(t)
  const failedAfter = async (ms: number) => {
    await clock.advance(ms)
    attempts.shift()!.reject(new Error('away'))
    await clock.advance(0)
    return client.take().map(({ id, error }) => `${id}: ${error.message}`)
  }
  await client.say(ping(1))
  assert.deepEqual(await failedAfter(9999), [])
  await client.say(ping(2))
  assert.match((await failedAfter(1)).join(), /^1: [^,]*away; the call was not sent$/)
  await clock.advance(1000)
  assert.deepEqual((await accept()).take(), [{ jsonrpc: '2.0', ...ping(2) }])
})

test('a break during the repeated handshake fails no call that waits for it', slow, async (t) => {
  const { clock, client, accept, breakAfter } = using(t)
  await breakAfter()
  await client.say(ping(1))
  await (await accept()).say(closed)
  await clock.advance(1000)
  const server = await accept()
  await server.say({ id: server.take()[0].id, result: greeting })
  assert.deepEqual(server.take(), [{ jsonrpc: '2.0', ...ping(1) }])
})

test('a message that is too long fails only its call, in either direction', slow, async (t) => {
  const { notes, client, accept } = using(t)
  const server = await accept()
  const params = { text: 'a'.repeat(messageBytesMax) }
  await client.say(ping(1), ping(2))
  await server.say(ping('q'), { result: params, id: 1 }, { method: 'a', params })
  await server.say({ method: 'a', params, id: 'r' }, { id: 2, result: {} })
  await client.say({ method: 'a', params }, { result: params, id: 'q' })
  const outcomes = (heard: Loose[]) => heard.map(({ id, error }) => `${id} ${error?.code ?? 'ok'}`)
  assert.deepEqual(outcomes(client.take()), ['q ok', '1 -32603', '2 ok'])
  assert.deepEqual(outcomes(server.take()), ['1 ok', '2 ok', 'r -32600', 'q -32603'])
  assert.equal(notes.filter((note) => /was dropped/.test(note)).length, 3)
})

test('an open id, a long message and the 257th call are refused at once', slow, async (t) => {
  const { client, accept } = using(t)
  await client.say(ping(0), ping(0), {
    ...ping('long'),
    params: { text: 'a'.repeat(messageBytesMax) },
  })
  await client.say(...Array.from({ length: 256 }, (_, at) => ping(at + 1)))
  assert.deepEqual(
    client.take().map(({ id, error }) => error && id),
    [0, 'long', 256],
  )
  assert.equal((await accept()).take().length, 256)
})

for (const [what, last] of [
  ['lacks its newline', '{"jsonrpc":"2.0","id":1,"result":{}}'],
  ['is not JSON', '\n{\n'],
] as const)
  test(`an answer that ${what} counts as a break`, slow, async (t) => {
    const { clock, client, accept } = using(t)
    await client.say(ping(1))
    const { link } = await accept()
    await link.write(last)
    link.finish()
    await clock.advance(0)
    const [{ error }, ...more] = client.take()
    assert.deepEqual([error.code, more], [-32603, []])
    assert.match(error.message, /may have run/)
  })

for (const [what, answer] of [
  ['speaks another revision', { result: { protocolVersion: '2024-11-05' } }],
  ['refuses the handshake', { error: { code: 1, message: 'no' } }],
  ['is silent for a minute'],
] as const)
  test(`a new server that ${what} gets no call`, slow, async (t) => {
    const { clock, client, accept, breakAfter } = using(t)
    await breakAfter()
    await client.say(ping(1))
    const server = await accept()
    const [{ id }, ...more] = server.take()
    await (answer ? server.say({ id, ...answer }) : clock.advance(60_000))
    assert.match(client.take()[0].error.message, /the call was not sent$/)
    assert.deepEqual([...more, ...server.take()], [])
  })

test(
  'a subscriber outlasts a long outage with one note, and renews only what it has kept',
  slow,
  async (t) => {
    const { clock, notes, client, attempts, accept, breakAfter } = using(t)
    const about = (verb: string, uri: string) => ({ method: `resources/${verb}`, params: { uri } })
    await breakAfter(about('subscribe', 'a'), about('subscribe', 'b'), about('unsubscribe', 'a'))
    for (let count = 0; count < 20; count += 1) {
      await clock.advance(5000)
      attempts.shift()!.reject(new Error('away'))
    }
    await clock.advance(4999)
    assert.deepEqual([attempts.length, notes], [0, ['ann/it: SHARE_BROKEN: gone']])
    await clock.advance(1)
    const server = await accept()
    await server.say({ id: server.take()[0].id, result: greeting })
    const [{ id, params }] = server.take()
    await server.say({ id, error: { code: 1, message: 'no' } })
    assert.deepEqual([params, server.take()], [{ uri: 'b' }, []])
    assert.match(notes[1]!, /refused an earlier resources\/subscribe/)
    assert.equal(client.take()[0].method, 'notifications/tools/list_changed')
  },
)

test('a server cancels a renamed question under the id that the client knows', slow, async (t) => {
  const { client, accept } = using(t)
  await (await accept()).say(ping(7), closed)
  await client.say(ping(1))
  const server = await accept()
  await server.say(
    ping(7),
    ...[8, 7].map((requestId) => ({ method: cancelled, params: { requestId } })),
  )
  assert.deepEqual(
    client.take().map(({ id, params }) => id ?? params.requestId),
    [7, 7, 'myelin-1', 'myelin-1'],
  )
  await client.say({ id: 'myelin-1', result: {} })
  assert.deepEqual(
    server.take().map(({ id }) => id),
    [1],
  )
})

test(
  'an accepted subscription is idle, and is renewed until its server cancels it',
  slow,
  async (t) => {
    const { clock, client, attempts, remote, accept } = using(t)
    const accepted = {
      method: 'notifications/subscriptions/acknowledged',
      params: { _meta: { [metaKeys.subscription]: 1 } },
    }
    await client.say({ id: 1, method: listen })
    assert.equal(remote.disconnectIfIdle('moving'), false)
    await (await accept()).say(accepted)
    assert.equal(remote.disconnectIfIdle('moving'), true)
    await clock.advance(5000)
    await (await accept()).say(accepted, { method: cancelled, params: { requestId: 1 } }, closed)
    await clock.advance(60_000)
    assert.deepEqual(
      [client.take().map(({ method }) => method), attempts],
      [[accepted.method, cancelled], []],
    )
  },
)

for (const [afterMs, outcome] of [
  [59_999, /in order/],
  [60_000, /the last answers/],
] as const)
  test(
    `the last answers are awaited for a minute: one comes after ${afterMs} ms`,
    slow,
    async (t) => {
      const { clock, client, ended, accept } = using(t)
      const server = await accept()
      await client.say(ping(1), { id: 2, method: listen })
      client.link.finish()
      await clock.advance(afterMs)
      await server.say({ id: 1, result: {} }).catch(() => {})
      assert.match(await ended, outcome)
    },
  )
