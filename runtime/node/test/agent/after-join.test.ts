// What both sides can do in the line after `join` or `connect`, on a link with a round trip of 300 ms.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent, type NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

type Program = (ann: NodeAgent, bob: NodeAgent, simulation: Simulation) => Promise<void>

/** Only ann listens. */
async function far(program: Program) {
  const simulation = new Simulation({ seed: 1, link: { delayMs: 150, bandwidth: 125_000 } })
  const start = (name: string, listen: string[]) => {
    const { clock, random, store, transports } = simulation.host(name).ports
    return createAgent({ name, listen, clock, random, store, transports })
  }
  const run = async () => {
    await using ann = await start('ann', ['/memory/ann.1'])
    await using bob = await start('bob', [])
    await program(ann, bob, simulation)
  }
  await simulation.complete(run(), 600_000, 'the program')
}

async function connect(ann: NodeAgent, bob: NodeAgent) {
  await ann.trust.add({ agent: bob.id, roles: ['member'], source: 'manual', addedMs: 0 })
  await bob.trust.add({ agent: ann.id, roles: ['member'], source: 'manual', addedMs: 0 })
  await bob.connect(ann.addresses[0] as string)
}

const join = async (ann: NodeAgent, bob: NodeAgent) =>
  void (await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] }))
const once = { delivered: 1, failed: [] }

test('after join, the inviter lists the new agent and calls it by name', () =>
  far(async (ann, bob) => {
    bob.handle('json', ({ payload }) => payload)
    await join(ann, bob)
    assert.equal(ann.peers()[0]?.agent, bob.id)
    assert.equal((await ann.request('bob', 'json', 'hi')).payload, 'hi')
  }))

for (const [ofAnn, ofBob] of [
  [1, 1],
  [60, 1],
  [4096, 1],
  [1, 4096],
] as const)
  test(`after join, both sides know lists of ${ofAnn} and ${ofBob} subscriptions`, () =>
    far(async (ann, bob) => {
      const topic = (at: number) => `${at}`.padStart(240, 'x')
      for (let at = 0; at < ofAnn; at += 1) ann.topics.subscribe(topic(at), () => {})
      for (let at = 0; at < ofBob; at += 1) bob.topics.subscribe(topic(at), () => {})
      await join(ann, bob)
      const options = { ifUnheard: 'ignore' } as const
      const both = [ann, bob].map((one) => one.topics.publish(topic(0), Uint8Array.of(1), options))
      assert.deepEqual(await Promise.all(both), [once, once])
    }))

test('a handler that is added after join gets what the inviter has sent at once', () =>
  far(async (ann, bob, simulation) => {
    const greeting = Promise.withResolvers<{ payload: unknown }>()
    ann.sessions.watch(({ kind }) => {
      if (kind === 'connected') greeting.resolve(ann.request(bob.id, 'json', 'welcome'))
    })
    await join(ann, bob)
    // A program in another language needs a moment.
    await new Promise<void>((wake) => simulation.host('bob').ports.clock.setTimer(100, wake))
    bob.handle('json', ({ payload }) => payload)
    assert.equal((await greeting.promise).payload, 'welcome')
    await assert.rejects(ann.request(bob.id, 'data', Uint8Array.of(1)), {
      code: 'FABRIC_NO_HANDLER',
    })
  }))

test('after connect, a call waits for the session of the admitted caller', () =>
  far(async (ann, bob) => {
    bob.handle('json', ({ payload }) => payload)
    await connect(ann, bob)
    assert.equal((await ann.request(bob.id, 'json', 'hi')).payload, 'hi')
  }))

for (const side of ['caller', 'listener'])
  test(`after connect, publications of the ${side} wait for the list, in their order`, () =>
    far(async (ann, bob) => {
      const [from, to] = side === 'caller' ? [bob, ann] : [ann, bob]
      const received: unknown[] = []
      to.topics.subscribe('news', ({ payload }) => void received.push(...(payload as Uint8Array)))
      await connect(ann, bob)
      const [bytes, stop] = [new Uint8Array(1), new AbortController()]
      const publish = (byte: number, options = {}) =>
        from.topics.publish('news', bytes.fill(byte), options)
      const all = [
        publish(1),
        publish(2, { signal: stop.signal }).catch((why) => why),
        publish(3, { ifUnheard: 'ignore' }),
      ]
      stop.abort('stopped')
      await assert.rejects(from.topics.publish('other', bytes), { code: 'FABRIC_NO_SUBSCRIBER' })
      assert.deepEqual(await Promise.all(all), [once, 'stopped', once])
      await from.sessions.ping(to.id)
      assert.deepEqual(received, [1, 3])
    }))

test('a new peer that stands still keeps no publication from a subscriber', () =>
  far(async (ann, bob, simulation) => {
    const { clock, random, store, transports } = simulation.host('cay').ports
    await using cay = await createAgent({
      name: 'cay',
      listen: [],
      clock,
      random,
      store,
      transports,
    })
    await join(ann, bob)
    await join(ann, cay)
    simulation.network.partition('ann', 'cay')
    const startMs = clock.monotonicMs()
    const published = ann.topics.publish('news', Uint8Array.of(1))
    bob.topics.subscribe('news', () => {})
    assert.deepEqual(await published, once)
    assert.ok(clock.monotonicMs() - startMs < 1000)
  }))
