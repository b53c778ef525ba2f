// A loop of publications is framed once, and its subscribers read it in runs. Nothing of that may show.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { Gate } from '@myelin/guard'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { jsonType } from '@myelin/wire'

const upTo = (count: number) => Array.from({ length: count }, (_, i) => i)
let hubs = 0

async function hub(t: TestContext, options: Parameters<typeof createAgent>[0] = {}) {
  hubs += 1
  const center = await createAgent({ name: 'center', listen: [`/memory/bursts-${hubs}`] })
  const first = await createAgent({ name: 'first', ...options })
  const second = await createAgent({ name: 'second' })
  t.after(() => Promise.all([center, first, second].map((agent) => agent.close())))
  for (const agent of [first, second])
    await agent.join(await center.invite({ roles: ['member'] }), { roles: ['member'] })
  const publish = (value: unknown, more = {}) =>
    center.topics.publish('news', value, { type: 'json', ...more })
  return { center, first, second, publish }
}

async function listen(agent: NodeAgent, then: (value: number) => unknown = () => {}) {
  const heard: number[] = []
  const take = ({ payload }: { payload: unknown }) => {
    heard.push(payload as number)
    return then(payload as number)
  }
  agent.handle('json', take)
  await agent.topics.subscribe('*', take).ready
  return heard
}

test('a loop asks the gates of publisher and subscribers for batches, not for each publication', async (t) => {
  const { center, first, second, publish } = await hub(t)
  const heard = [await listen(first), await listen(second)]
  const counted = () => [center, first].map((agent) => agent.peers()[0]?.stats)
  const before = counted()
  const told = t.mock.method(Gate.prototype, 'mayBeTold').mock
  const asked = t.mock.method(Gate.prototype, 'incoming').mock
  for (const i of upTo(5_000)) assert.equal((await publish(i)).delivered, 2)
  await eventually(() => heard.every(({ length }) => length === 5_000))
  assert.deepEqual(heard, [upTo(5_000), upTo(5_000)])
  assert.ok(told.callCount() < 500, `${told.callCount()} decisions of the publisher`)
  assert.ok(asked.callCount() < 1_000, `${asked.callCount()} decisions of the subscribers`)
  const after = counted()
  assert.ok(Number(after[0]?.messagesSent) - Number(before[0]?.messagesSent) >= 5_000)
  assert.equal(after[1]?.messagesReceived, after[0]?.messagesSent)
})

test('whatever comes between the publications of a loop keeps its place', async (t) => {
  const { center, first, second, publish } = await hub(t)
  const heard = [await listen(first), await listen(second)]
  const others = [
    (i: number) => center.send(first.id, 'json', i),
    (i: number) => center.sendMany(first.id, 'json', [i]),
    (i: number) => void center.request(first.id, 'json', i, { timeoutMs: 9_000 }).catch(() => {}),
    (i: number) => publish(i, { isFor: (agent: string) => agent === first.id }),
    (i: number) => center.topics.publish('other', i, { type: 'json' }),
    (i: number) => center.broadcast('json', i),
  ]
  for (const i of upTo(300)) await (i % 50 === 40 ? others[(i - 40) / 50]?.(i) : publish(i))
  await center.close()
  assert.deepEqual(heard, [upTo(300), upTo(300).filter((i) => i % 50 !== 40 || i > 200)])
})

test('a subscriber that is removed within a loop gets nothing later, and is not counted', async (t) => {
  const { center, first, second, publish } = await hub(t)
  const [removed, kept] = [await listen(first), await listen(second)]
  for (const i of upTo(200)) {
    if (i === 100) await center.trust.remove(first.id)
    assert.equal((await publish(i)).delivered, i < 100 ? 2 : 1)
  }
  await eventually(() => kept.length === 200)
  assert.deepEqual(removed, upTo(100))
})

test('a subscriber whose rights end within a loop gets nothing later', async (t) => {
  const { first, publish } = await hub(t)
  const heard = await listen(first)
  for (const i of upTo(100)) await publish(i)
  t.mock.getter(Gate.prototype, 'revision', () => undefined)
  t.mock.method(Gate.prototype, 'mayBeTold', () => false)
  await assert.rejects(publish(100), { code: 'FABRIC_NO_SUBSCRIBER' })
  await eventually(() => heard.length === 100)
})

test('a subscriber that reads nothing makes a loop wait, and loses nothing', async (t) => {
  const { center, first } = await hub(t)
  const reader = first.topics.subscribe<Uint8Array>('news')
  await reader.ready
  let published = 0
  const loop = async () => {
    const bytes = new Uint8Array(2_000)
    for (; published < 6_000; published += 1)
      await center.topics.publish('news', bytes.fill(published))
  }
  const looping = loop()
  await center.sessions.ping(first.id)
  assert.ok(published < 4_000, `${published} were accepted`)
  for (const i of upTo(6_000)) assert.equal((await reader.next()).value.payload[1_999], i % 256)
  await looping
})

test('a handler that throws or waits in the middle of a run loses no other message', async (t) => {
  const { center, first } = await hub(t)
  const heard = await listen(first, (i) => {
    if (i % 20 === 7) throw new Error('planned')
    return i % 20 === 15 ? Promise.reject(new Error('planned')) : i
  })
  await center.sendMany(first.id, 'json', upTo(100))
  await center.sessions.ping(first.id)
  assert.deepEqual(heard, upTo(100))
})

test('a handler that ends itself or its subscription in the middle of a run gets no more', async (t) => {
  const { center, first, publish } = await hub(t)
  const heard: unknown[] = []
  const handler = first.handle(
    'json',
    ({ payload }) => void (heard.push(payload) === 30 && handler[Symbol.dispose]()),
  )
  const subscription = first.topics.subscribe(
    'news',
    ({ payload }) => void (heard.push(payload) === 60 && subscription[Symbol.dispose]()),
  )
  await subscription.ready
  await center.sendMany(first.id, 'json', upTo(100))
  await center.sessions.ping(first.id)
  await Promise.all(upTo(100).map((i) => publish(i)))
  await center.sessions.ping(first.id)
  assert.deepEqual(heard, [...upTo(30), ...upTo(30)])
})

test('a payload that its type refuses is left out of a run', async (t) => {
  const { center, first } = await hub(t)
  const type = jsonType({ name: 'count' })
  center.types.register(type)
  first.types.register({
    ...type,
    decode: (bytes) => type.decode(bytes[0] === 0x35 ? bytes.subarray(0, 0) : bytes),
  })
  const heard: unknown[] = []
  first.handle('count', ({ payload }) => void heard.push(payload))
  await center.sendMany(first.id, 'count', upTo(20))
  await center.sessions.ping(first.id)
  assert.deepEqual(heard, upTo(20).toSpliced(5, 1))
})

test('a run is slowed down where its rate is used up, and keeps its order', async (t) => {
  const { center, first } = await hub(t, { rates: { messagesPerSecond: 1_000, burst: 50 } })
  const heard = await listen(first)
  await center.sendMany(first.id, 'json', upTo(150))
  await center.sessions.ping(first.id)
  await center.sendMany(first.id, 'json', upTo(200).slice(150))
  await eventually(() => heard.length === 200)
  assert.deepEqual(heard, upTo(200))
})
