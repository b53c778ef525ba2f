import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { mib, utf8Encode } from '@myelin/base'
import { FabricError, reply } from '@myelin/fabric'
import { jsonType, Refusal, registerBytes } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { textMark } from '@myelin/wire/values'
import { openAttachedWorld } from './attached-world.ts'

const task = jsonType({ name: 'task' })

test('an attached program asks and answers as its agent, with the types that it registers', async () => {
  await using world = await openAttachedWorld()
  const { agent, host, alice } = world
  assert.deepEqual([agent.id, agent.name], [host.id, 'host'])
  for (const one of [agent, alice])
    for (const name of ['task', 'done']) one.types.register(jsonType({ name }))
  alice.handle('task', ({ payload, from }) => reply('done', [payload, from]))
  const { timestampMs, ...answer } = await agent.request('alice', 'task', { n: 1 })
  assert.ok(Math.abs(timestampMs - Date.now()) < 60_000)
  assert.deepEqual(answer, {
    priority: 'normal',
    type: 'done',
    payload: [{ n: 1 }, host.id],
    from: alice.id,
    kind: 'response',
  })
  await agent.handle<number>('task', ({ payload, from }) => [payload + 1, from]).ready
  assert.deepEqual((await alice.request(host.id, 'task', 1)).payload, [2, alice.id])
  await assert.rejects(agent.request('alice', 'other', 1), { code: 'FABRIC_TYPE_UNKNOWN' })
  await assert.rejects(agent.request('bob', 'json', 1), FabricError)
  await assert.rejects(agent.handle('task', () => {}).ready, { code: 'FABRIC_HANDLER_EXISTS' })
})

test('a topic or a key that no frame holds is refused with the limit', async () => {
  await using world = await openAttachedWorld()
  const { agent } = world
  const long = 'a'.repeat(2 * mib)
  const refusal = { code: 'NODE_DOOR', message: /at most 65535 bytes/ }
  await assert.rejects(agent.topics.publish(long, utf8Encode('')), refusal)
  await assert.rejects(agent.mail.send('alice', 'json', 1, { idempotencyKey: long }), refusal)
})

test('text of another language stays text, although it looks like JSON', async () => {
  await using world = await openAttachedWorld()
  const { agent, host, alice } = world
  agent.types.register(task)
  registerBytes(alice, 'task')
  const heard: unknown[] = []
  await agent.handle('task', ({ payload }) => void heard.push(payload)).ready
  for (const text of [`[1]${textMark}`, '[1]'])
    await alice.request(host.id, 'task', utf8Encode(text))
  assert.deepEqual(heard, ['[1]', [1]])
})

test('a handler that throws fails its sender, who reads only the text of a refusal', async () => {
  await using world = await openAttachedWorld()
  const { agent, host, alice, logged } = world
  await agent.handle('json', ({ payload }) => {
    throw payload ? new Refusal('not today') : new Error('secret')
  }).ready
  await assert.rejects(alice.request(host.id, 'json', true), /not today/)
  await assert.rejects(
    alice.send(host.id, 'json', false, { delivery: 'at-least-once' }),
    ({ code, message }) => code === 'FABRIC_HANDLER_FAILED' && !message.includes('secret'),
  )
  assert.deepEqual(
    logged.map(([event, fields]) => [event, fields?.reason]),
    [['handler-failed', 'secret']],
  )
})

test('streamed answers flow beyond their credit, and cancellation crosses in both directions', async () => {
  await using world = await openAttachedWorld()
  const { agent, host, alice } = world
  const ended: string[] = []
  const count = (name: string) =>
    async function* ({ payload }: { payload: number }) {
      try {
        for (let at = 0; at !== payload; at += 1) yield `${at}`.padEnd(1000)
      } finally {
        ended.push(name)
      }
    }
  alice.handle('json', count('alice'))
  await agent.handle('json', count('host')).ready
  for (const [from, to] of [
    [agent, alice.id],
    [alice, host.id],
  ] as const) {
    const parts = await Array.fromAsync<{ payload: unknown }>(from.requestStream(to, 'json', 500))
    assert.deepEqual(
      parts.map(({ payload }) => Number(payload)),
      [...Array(500).keys()],
    )
    for await (const _ of from.requestStream(to, 'json', -1)) break
  }
  await eventually(() => ended.length === 4)
  await assert.rejects(alice.request(host.id, 'json', 1), { code: 'FABRIC_ANSWER_STREAMED' })
})

test('an aborted request aborts its handler at the peer', async () => {
  await using world = await openAttachedWorld()
  const { agent, alice } = world
  const stop = new AbortController()
  const aborted = Promise.withResolvers<string>()
  alice.handle('json', async ({ signal }) => {
    stop.abort(new Error('enough'))
    await once(signal, 'abort')
    aborted.resolve(signal.reason.code)
  })
  await assert.rejects(agent.request('alice', 'json', 1, { signal: stop.signal }), /enough/)
  assert.equal(await aborted.promise, 'SESSION_REQUEST_CANCELLED')
})

test('more than the window passes in order, and a frame that is too large fails alone', async () => {
  await using world = await openAttachedWorld()
  const { agent, alice } = world
  const heard: unknown[] = []
  alice.handle('data', ({ payload }) => void heard.push(payload[0]))
  const numbers = [...Array(40).keys()]
  const sent = numbers.map((at) => agent.send('alice', 'data', new Uint8Array(mib).fill(at)))
  await assert.rejects(agent.send('alice', 'data', new Uint8Array(17 * mib)), /too large/)
  await Promise.all(sent)
  await eventually(() => heard.length === numbers.length)
  assert.deepEqual(heard, numbers)
})

test('mail has signed receipts, and a reader takes no more than it is asked for', async () => {
  await using world = await openAttachedWorld()
  const { agent, host, alice } = world
  const receipt = await agent.mail.send('alice', 'json', 1)
  assert.deepEqual([receipt.level, receipt.signer], ['stored', alice.id])
  for (const value of ['acked', 'refused', 'left', 'other'])
    await alice.mail.send(host.id, 'json', value)
  {
    using inbox = agent.mail.inbox()
    const first = await inbox.next({ timeoutMs: 0 })
    assert.deepEqual([first?.payload, first?.from], ['acked', alice.id])
    await first?.ack()
    await (await inbox.next())?.refuse()
    assert.equal((await inbox.next())?.payload, 'left')
    using other = host.mail.inbox()
    const last = await other.next({ timeoutMs: 0 })
    assert.equal(last?.payload, 'other')
    await last?.ack()
    assert.equal(await inbox.next({ timeoutMs: 0 }), undefined)
  }
  for await (const mail of agent.mail.inbox()) {
    assert.equal(mail.payload, 'left')
    break
  }
  assert.equal(host.mail.box.stats.deadLetters, 1)
})

test('publications of a registered type reach handlers and readers, beyond their credit', async () => {
  await using world = await openAttachedWorld()
  const { agent, alice } = world
  for (const one of [agent, alice]) one.types.register(task)
  using reader = agent.topics.subscribe<string>('news/*')
  await reader.ready
  const publishing = (async () => {
    for (let at = 0; at < 300; at += 1)
      await alice.topics.publish('news/ai', `${at}`.padEnd(10_000), { type: 'task' })
  })()
  let count = 0
  for await (const { topic, payload, from } of reader) {
    assert.deepEqual([topic, Number(payload), from], ['news/ai', count, alice.id])
    if (++count === 300) break
  }
  await publishing
  using back = alice.topics.subscribe('back')
  await back.ready
  assert.deepEqual(await agent.topics.publish('back', 7, { type: 'task' }), {
    delivered: 1,
    failed: [],
  })
  assert.equal((await back.next()).value?.payload, 7)
})

test('it lists peers, broadcasts, disconnects and reads the health', async () => {
  await using world = await openAttachedWorld()
  const { agent, host, alice, bob } = world
  const heard = bob.messages('json')
  const { delivered } = await agent.broadcast('json', 'all')
  assert.deepEqual(delivered.toSorted(), [alice.id, bob.id].sort())
  assert.equal((await heard.next()).value.payload, 'all')
  await agent.disconnect('bob')
  assert.deepEqual(
    (await agent.peers()).map((one) => one.agent),
    [alice.id],
  )
  assert.equal((await agent.health()).state, (await host.health()).state)
})

test('closing lets a running handler answer, and leaves the agent running', async () => {
  await using world = await openAttachedWorld()
  const { agent, host, alice } = world
  await agent.handle('json', async ({ signal }) => {
    setImmediate(() => void agent.close())
    await once(signal, 'abort')
    return signal.reason.code
  }).ready
  assert.equal((await alice.request(host.id, 'json', 1)).payload, 'FABRIC_CLOSED')
  await agent.close()
  await assert.rejects(agent.send('alice', 'json', 1), { code: 'FABRIC_CLOSED' })
  await assert.rejects(alice.request(host.id, 'json', 1), { code: 'FABRIC_NO_HANDLER' })
})

for (const closer of ['agent', 'host'] as const)
  test(`a streamed answer ends whole while its ${closer} closes`, async () => {
    await using world = await openAttachedWorld()
    const { agent, host, alice } = world
    await agent.handle('json', async function* ({ signal }) {
      yield 1
      setImmediate(() => void world[closer].close())
      await eventually(() => world[closer].closeSignal.aborted)
      await alice.sessions.ping(host.id)
      yield signal.aborted
    }).ready
    const parts = alice.requestStream(host.id, 'json', 1)
    assert.deepEqual(await Array.fromAsync(parts, ({ payload }) => payload), [1, false])
  })
