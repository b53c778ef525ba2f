// Several agents with one home in this process, which reach each other as tabs do. tabs-in-browser.e2e.test.ts has
// tabs that close, crash and freeze.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { MyelinError, utf8Decode } from '@myelin/base'
import { contract } from '@myelin/base/contracts'
import { eventually } from '@myelin/testkit'
import { z } from 'zod'
import { groups } from '../src/features/groups.ts'
import { jobs } from '../src/features/jobs.ts'
import { change, openDatabase } from '../src/home/database.ts'
import { jsonType, Refusal } from '../src/index.ts'
import { openDesk, pagesOf } from './page-scene.ts'

const double = contract({ name: 'double', input: z.number(), output: z.number() })

/** The first tab holds the home. */
async function openTabs(t: TestContext) {
  const desk = await openDesk(t)
  const open = () => pagesOf(t)({ home: t.name, features: [jobs] })
  const [first, second, third] = [await open(), await open(), await open()]
  const token = await desk.invite({ roles: ['member'] })
  const join = (tab = second) => tab.join(token, { roles: ['member'] })
  await join()
  return { desk, first, second, third, join }
}

test('a second tab is the same agent, with types of its own', async (t) => {
  const { desk, first, second, join } = await openTabs(t)
  assert.equal(second.id, first.id)
  assert.deepEqual(second.trust.list(), first.trust.list())
  assert.equal(second.peers()[0]?.name, 'desk')
  const gate = Promise.withResolvers<void>()
  desk.handle(double, ({ payload }) => gate.promise.then(() => 2 * payload))
  const asking = second.request('desk', double, 21)
  await Promise.all([join(first), join(second)])
  gate.resolve()
  assert.equal((await asking).payload, 42, 'a join with the same token ends no request')
  assert.equal(first.types.get('double'), undefined)

  second.handle(double, ({ payload }) => {
    if (payload < 0) throw new Refusal('too small', { reason: 'negative' })
    return 2 * payload
  })
  assert.throws(() => second.handle(double, () => 0), { code: 'FABRIC_HANDLER_EXISTS' })
  await second.sessions.ping(desk.id)
  assert.equal((await desk.request(first.id, double, 4)).payload, 8)
  await assert.rejects(desk.request(first.id, double, -1), { reason: 'negative' })
  const failure = await second.request(desk.id, 'json', 1).catch((error) => error)
  assert.ok(failure instanceof MyelinError && failure.code === 'FABRIC_NO_HANDLER')
  assert.throws(() => second.mail.box.stats, { code: 'BROWSER_HOME', reason: 'not_holder' })
  assert.equal(first.mail.box.stats.unread.messages, 0)
  await second.trust.remove(desk.id)
  assert.deepEqual([first.trust.size, second.trust.size], [0, 0])
})

test('streamed answers and streams pass through the holder, and end with their tab', async (t) => {
  const { desk, second, third } = await openTabs(t)
  let ended = 0
  for (const agent of [desk, second]) {
    agent.handle('json', async function* ({ signal }) {
      signal.addEventListener('abort', () => (ended += 1))
      yield* [1, 2]
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
    })
    agent.handleStream('copy', (stream) => stream.readable.pipeTo(stream.writable))
  }
  for (const [from, to] of [[third, desk] as const, [desk, third] as const]) {
    await using stream = await from.stream(to.id, 'copy')
    for (const text of ['hel', 'lo']) stream.write(text)
    stream.finish()
    assert.equal((await Array.fromAsync(stream)).map((one) => utf8Decode(one)).join(''), 'hello')
    for await (const { payload } of from.requestStream(to.id, 'json', 0)) if (payload === 2) break
  }
  await eventually(() => ended === 2)
  const stop = new AbortController()
  const values = third.requestStream(desk.id, 'json', 0, { signal: stop.signal })
  await values.next()
  stop.abort()
  await assert.rejects(Array.fromAsync(values), (error) => error === stop.signal.reason)
  await third.requestStream(desk.id, 'json', 0).next()
  await third.close()
  await eventually(() => ended === 4)
})

test('handlers, subscriptions and jobs go on when the holder closes', async (t) => {
  const { desk, first, second, third } = await openTabs(t)
  const gate = Promise.withResolvers<void>()
  desk.handle('json', () => gate.promise)
  desk.jobs.work('slow', () => gate.promise.then(() => 'done'))
  third.handle(double, ({ payload }) => 2 * payload)
  const readers = [second, third].map((tab) => tab.topics.subscribe('news'))
  await Promise.all(readers.map(({ ready }) => ready))
  const publish = (count: number) =>
    desk.topics.publish('news', count, { type: 'json', ifUnheard: 'ignore' })
  const read = async () =>
    (await Promise.all(readers.map((one) => one.next()))).map((one) => one.value)
  await publish(1)
  assert.deepEqual(
    (await read()).map(({ payload }) => payload),
    [1, 1],
  )
  const result = (await third.jobs.submit('slow')).result()
  const lost = assert.rejects(third.request(desk.id, 'json', 0), { reason: 'holder_gone' })
  await first.close()
  await publish(2)
  await lost
  gate.resolve()
  assert.equal(await result, 'done')
  await third.request('desk', 'json', 0)
  assert.equal((await desk.request(third.id, double, 4)).payload, 8)
  await publish(3)
  for (const { payload, gap } of await read())
    assert.deepEqual([payload, gap], [3, { reason: 'dropped', count: 1 }])
})

test('mail that a tab has in hand while the holder changes is handled once', async (t) => {
  const { desk, first, second, third } = await openTabs(t)
  const gate = Promise.withResolvers<void>()
  const handled: unknown[] = []
  for (const agent of [desk, second, third]) agent.types.register(jsonType({ name: 'note' }))
  third.handle('json', ({ payload }) => handled.push(payload) && gate.promise)
  const inbox = third.mail.inbox({ types: ['note'] })
  const read = ['json', 'note'].map((type) =>
    desk.mail.send(first.id, type, type, { receipt: 'read' }),
  )
  const note = await inbox.next()
  await eventually(() => handled.length === 1)
  for (const type of ['json', 'note']) second.handle(type, ({ payload }) => handled.push(payload))
  const sent = third.mail.send(desk.id, 'note', 'out', { receipt: 'read' })
  await eventually(() => desk.mail.box.stats.unread.messages === 1)
  await first.close()
  await third.sessions.ping(desk.id)
  gate.resolve()
  await note?.ack()
  await Promise.all([...read, desk.mail.send(first.id, 'json', 'later', { receipt: 'read' })])
  assert.deepEqual(handled, ['json', 'later'])
  const out = desk.mail.inbox()
  await (await out.next())?.ack()
  await sent
  assert.equal(await out.next({ timeoutMs: 0 }), undefined)
})

test('mail goes to another tab if its tab closes', async (t) => {
  const { desk, first, second } = await openTabs(t)
  const taken = second.mail.inbox().next()
  await desk.mail.send(first.id, 'json', 'once')
  await taken
  await second.close()
  assert.equal((await first.mail.inbox().next())?.payload, 'once')
})

test('a visit is shared, and a new holder makes it again', async (t) => {
  const desk = await openDesk(t)
  const gate = Promise.withResolvers<void>()
  desk.handle('json', ({ from }) => gate.promise.then(() => desk.security.userOf(from)))
  const login = async () => new Response(await desk.invite({ user: 'ada' }))
  const open = () => pagesOf(t)({ home: 'visits' })
  const [first, second, third] = [await open(), await open(), await open()]
  const asking = first.request(await first.visit(login), 'json', 0)
  await third.visit(login)
  gate.resolve()
  assert.equal((await asking).payload, 'ada')
  for (const tab of [first, second]) {
    await tab.close()
    await eventually(() => tab.peers().length === 0)
    await third.connect(desk.id)
    assert.equal((await third.request(desk.id, 'json', 0)).payload, 'ada')
  }
})

test('an agent with groups has its home alone', async (t) => {
  await pagesOf(t)({ home: 'alone', features: [groups] })
  await pagesOf(t)({ home: 'shared' })
  const refusal = { code: 'BROWSER_HOME', message: /cannot share an agent with groups or vaults/ }
  await Promise.all([
    assert.rejects(pagesOf(t)({ home: 'alone' }), refusal),
    assert.rejects(pagesOf(t)({ home: 'shared', features: [groups] }), refusal),
  ])
})

test('the database refuses the writes of a former holder', async () => {
  const [former, next] = [await openDatabase('claimed'), await openDatabase('claimed')]
  const deposed: string[] = []
  await former.claim(() => deposed.push('former'))
  await next.claim(() => deposed.push('next'))
  const write = (database = next) => change(database, 'entries', (table) => table.put(1, 'key'))
  await assert.rejects(write(former), { code: 'BROWSER_HOME' })
  await write()
  assert.deepEqual(deposed, ['former'])
})
