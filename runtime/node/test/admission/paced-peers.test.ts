// A peer that is faster than its limits is slowed down. It loses nothing, and raises no alarm.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { type TestContext, test } from 'node:test'
import type { Logger } from '@myelin/base'
import { garbageCollector } from '@myelin/base/system'
import type { Fabric } from '@myelin/fabric'
import { eventually, VirtualClock, verifies } from '@myelin/testkit'
import { type CreateAgentOptions, createAgent } from '../../src/index.ts'

let doors = 0

async function pair(t: TestContext, options: CreateAgentOptions, ofPeer: CreateAgentOptions = {}) {
  const clock = new VirtualClock()
  const host = await createAgent({
    name: 'host',
    listen: [`/memory/paced-${++doors}`],
    clock,
    ...options,
  })
  const peer = await createAgent({ name: 'peer', clock, ...ofPeer })
  t.after(() => Promise.all([peer.close({ drainMs: 0 }), host.close({ drainMs: 0 })]))
  const got: unknown[] = []
  host.handle('json', ({ payload }) => void got.push(payload))
  host.handle('data', ({ payload }) => void got.push(payload.length))
  await peer.join(await host.invite({ roles: ['member'] }), { roles: ['member'] })
  await peer.sessions.ping(host.id)
  /** Lets everything that is under way arrive, and then the time pass. */
  const pass = async (ms: number) => {
    await peer.sessions.ping(host.id).catch(() => {})
    await clock.advance(ms)
  }
  return { host, peer, got, pass, clock }
}

const numbers = (length: number) => Array.from({ length }, (_, number) => number)

test('messages above the rate arrive at the rate, in order and without an alarm', async (t) => {
  verifies('R073')
  const { host, peer, got, pass } = await pair(t, {
    rates: { messagesPerSecond: 1000, burst: 100 },
  })
  await peer.sendMany(host.id, 'json', numbers(5000))
  const answer = peer.request(host.id, 'json', 5000)
  await pass(1000)
  assert.ok(got.length > 1000 && got.length <= 1100, `${got.length} in the first second`)
  await pass(4000)
  await answer
  assert.deepEqual(got, numbers(5001))
  assert.equal(host.security.log.counts['rate-limited'], undefined)
  assert.deepEqual(host.security.access.guard.restraints.list(), [])
})

test('a sender that is too fast has to wait', async (t) => {
  const rates = { messagesPerSecond: 100, burst: 1 }
  const { host, peer, got, pass } = await pair(t, { rates, limits: { windowBytes: 262_144 } })
  let sent = 0
  const sending = (async () => {
    for (; sent < 100; sent += 1) await peer.send(host.id, 'data', new Uint8Array(50_000))
  })()
  await pass(100)
  assert.ok(sent < 50, `${sent} have left`)
  for (let step = 0; step < 30 && got.length < 100; step += 1) await pass(100)
  await sending
  assert.equal(got.length, 100)
})

test('publications wait like messages, and urgent messages go first', async (t) => {
  const { host, peer, got, pass } = await pair(t, { rates: { messagesPerSecond: 10, burst: 2 } })
  await host.topics.subscribe('news', ({ payload }) => void got.push(payload)).ready
  await pass(1000)
  for (const number of numbers(6)) await peer.topics.publish('news', number, { type: 'json' })
  await peer.send(host.id, 'json', 'now', { priority: 'critical' })
  await pass(1000)
  assert.deepEqual(got, [0, 1, 'now', 2, 3, 4, 5])
})

test('a request that is cancelled while it waits never runs, and uses up no rate', async (t) => {
  const { host, peer, got, pass } = await pair(t, { rates: { messagesPerSecond: 10, burst: 1 } })
  await pass(1000)
  const stop = new AbortController()
  const asked = Promise.allSettled([
    peer.request(host.id, 'json', 'first'),
    peer.request(host.id, 'json', 'aborted', { signal: stop.signal }),
    peer.request(host.id, 'json', 'late', { timeoutMs: 50 }),
    peer.request(host.id, 'json', 'last'),
  ])
  await pass(0)
  stop.abort()
  await pass(150)
  await asked
  assert.deepEqual(got, ['first', 'last'])
})

test('a change of subscriptions that waits for over a minute still arrives before the next', async (t) => {
  const { host, peer, pass } = await pair(t, { rates: { messagesPerSecond: 1, burst: 1 } })
  await pass(1000)
  await peer.topics.subscribe('first', () => {}).ready
  await pass(1000)
  await peer.sendMany(host.id, 'json', numbers(75))
  for (const topic of ['second', 'third']) {
    peer.topics.subscribe(topic, () => {})
    for (let second = 0; second < 45; second += 1) await pass(1000)
  }
  for (const topic of ['second', 'third']) await host.topics.publish(topic, randomBytes(1))
  assert.ok((host.peers()[0]?.stats.messagesReceived ?? 0) > 75, 'the session is still the first')
})

test('a message that is larger than the bytes of a second arrives, and delays the next', async (t) => {
  const member = { sends: ['*'], receives: ['*'], rates: { bytesPerSecond: 10_000 } }
  const { host, peer, got, pass } = await pair(t, { policy: { member } })
  await pass(1000)
  for (const bytes of [30_000, 100]) await peer.send(host.id, 'data', new Uint8Array(bytes))
  await pass(1500)
  assert.deepEqual(got, [30_000])
  await pass(1000)
  assert.deepEqual(got, [30_000, 100])
})

test('what waits is delivered after its session has ended, unless the peer was removed', async (t) => {
  for (const isRemoved of [false, true]) {
    const { host, peer, got, pass, clock } = await pair(t, {
      rates: { messagesPerSecond: 1, burst: 1 },
    })
    await pass(2000)
    await peer.sendMany(host.id, 'json', numbers(4))
    await pass(0)
    await peer.disconnect(host.id)
    await eventually(() => host.peers().length === 0)
    if (isRemoved) await host.trust.remove(peer.id)
    await clock.advance(5000)
    assert.deepEqual(got, numbers(isRemoved ? 1 : 4))
  }
})

test('beyond the quota of a day, a request is refused and a message waits for the next day', async (t) => {
  const { host, peer, got, pass } = await pair(t, { rates: { bytesPerDay: 1000 } })
  for (const bytes of [100, 1001, 800, 200]) await peer.send(host.id, 'data', new Uint8Array(bytes))
  const refused = peer.request(host.id, 'data', new Uint8Array(200))
  await assert.rejects(refused, { code: 'FABRIC_RATE_LIMITED' })
  await pass(1000)
  assert.deepEqual(got, [100, 800])
  assert.equal(host.peers()[0]?.stats.heldBytes, 264)
})

test('what waits is not delivered with roles that its sender has lost', async (t) => {
  const policy = { member: { sends: ['*'], receives: ['*'] }, mute: { sends: [], receives: ['*'] } }
  const rates = { messagesPerSecond: 1, burst: 1 }
  const { host, peer, got, pass, clock } = await pair(t, { policy, rates })
  await pass(2000)
  await peer.sendMany(host.id, 'json', numbers(4))
  await pass(0)
  await host.trust.add({ agent: peer.id, roles: ['mute'], source: 'manual', addedMs: 0 })
  await eventually(() => host.peers().length === 0)
  await clock.advance(5000)
  assert.deepEqual(got, [0])
})

test('short messages that wait do not keep the records of ended sessions in memory', async (t) => {
  const rates = { bytesPerDay: 100_000 }
  const { host, peer, pass } = await pair(t, { rates })
  const heldBytes = async () => {
    for (const _ of [1, 2]) {
      await new Promise(setImmediate)
      garbageCollector()?.()
    }
    return process.memoryUsage().arrayBuffers
  }
  const filling = randomBytes(60_000)
  await peer.send(host.id, 'data', new Uint8Array(100_000))
  const before = await heldBytes()
  for (let session = 0; session < 30; session += 1) {
    await peer.connect(host.id)
    for (let record = 0; record < 100; record += 1) {
      // Both share a record, and only the first one waits.
      void peer.send(host.id, 'data', new Uint8Array(1))
      await peer.request(host.id, 'data', filling).catch(() => {})
    }
    await peer.disconnect(host.id)
    await pass(0)
  }
  const grownBytes = (await heldBytes()) - before
  assert.ok(grownBytes < 32 * 2 ** 20, `${grownBytes} bytes are held`)
})

test('messages wait from a limited number of sessions of one peer', {
  tags: ['slow'],
}, async (t) => {
  const { host, peer, pass, clock } = await pair(t, { rates: { bytesPerDay: 1000 } })
  await peer.send(host.id, 'data', new Uint8Array(1000))
  for (let session = 0; session <= 256; session += 1) {
    assert.equal(host.security.log.counts['quota-exhausted'], undefined)
    await peer.send(host.id, 'data', new Uint8Array(1))
    await pass(0)
    await peer.disconnect(host.id)
    await clock.advance(1000)
  }
  assert.equal(host.security.log.counts['quota-exhausted'], 1)
})

for (const [when, pool, isMoved] of [
  ['its queue stands still for minutes', {}, false],
  ['its session is older than its lifetime', { lifetimeMs: 20_000 }, false],
  ['it moves to another session', {}, true],
] as const)
  test(`a slowed peer loses nothing when ${when}`, { tags: ['slow'] }, async (t) => {
    const rates = { messagesPerSecond: 1, burst: 1 }
    const limits = { windowBytes: 262_144 }
    const { host, peer, got, pass, clock } = await pair(t, { rates, limits }, { pool })
    await pass(2000)
    // Credit returns a quarter of the window at a time, which takes a minute here.
    const sizes = numbers(500).map((number) => 750 + number)
    const sent = (async () => {
      for (const size of sizes) await peer.send(host.id, 'data', new Uint8Array(size))
    })()
    await clock.advance(10)
    const { fabric } = peer as unknown as { fabric: Fabric }
    if (isMoved) await fabric.move(host.id, [`/memory/paced-${doors}`])
    for (let second = 0; second < 520; second += 1) {
      await clock.advance(1000)
      await new Promise(setImmediate)
    }
    await sent
    assert.deepEqual(got, sizes)
  })

test('a sender that closes waits for what is held back, and says what it had to leave', async (t) => {
  for (const [drainMs, isAllSent] of [
    [600_000, true],
    [1000, false],
  ] as const) {
    const warnings: string[] = []
    const logger: Logger = {
      log: (level, event) => void (level === 'warn' && warnings.push(event)),
      child: () => logger,
    }
    const options = { rates: { messagesPerSecond: 10, burst: 1 }, limits: { windowBytes: 262_144 } }
    const { host, peer, got, pass, clock } = await pair(t, options, { logger })
    await pass(2000)
    for (const _ of numbers(500)) await peer.send(host.id, 'data', new Uint8Array(1000))
    await pass(200)
    await pass(0)
    const closed = peer.close({ drainMs })
    for (let second = 0; second < 60; second += 1) {
      await clock.advance(1000)
      await new Promise(setImmediate)
    }
    await closed
    assert.equal(got.length === 500, isAllSent)
    assert.deepEqual(warnings, isAllSent ? [] : ['messages-unsent'])
  }
})
