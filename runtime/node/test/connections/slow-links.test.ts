// Slow is not dead: the limits of sessions count the time without progress. All times are virtual.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sleep } from '@myelin/base'
import { narrow, noise } from '@myelin/fixtures/networks/virtual-hosts'
import { VirtualNetwork } from '@myelin/fixtures/networks/virtual-network'
import {
  type CreateAgentOptions,
  createAgent,
  loadConfiguration,
  localControl,
  type NodeAgent,
} from '@myelin/node'
import { SeededRandom } from '@myelin/testkit'
import { distantAgents, office, poor, pour } from './distant-agents.ts'

const timeout = { code: 'SESSION_REQUEST_TIMEOUT' }
const never = () => new Promise<never>(() => {})

test('a request and its answer may each take minutes, and the handler gets its whole time', async (t) => {
  const { network, clock, alice, bob } = await distantAgents(t, narrow)
  bob.handle('data', async ({ payload, signal, deadlineMs }) => {
    assert.ok(Math.abs(deadlineMs - clock.wallMs() - 60_000) < 2000)
    await sleep(clock, 55_000, signal)
    return payload
  })
  const payload = noise(2_200_000)
  const answer = await network.run(alice.request(bob.id, 'data', payload))
  assert.deepEqual(answer.payload, payload)
  assert.ok(network.bytes < 2.1 * payload.length)
})

test('a short request waits behind a long message, and so does its answer', async (t) => {
  const { network, alice, bob, timed } = await distantAgents(t, narrow)
  for (const agent of [alice, bob]) agent.handle('data', () => {})
  for (const [from, to] of [
    [alice, bob],
    [bob, alice],
  ] as const) {
    await network.run(from.send(to.id, 'data', noise(600_000)))
    assert.ok((await timed(alice.request(bob.id, 'json', 1, { stallMs: 5000 }))) > 15_000)
  }
})

test('each value of a streamed answer may take longer than the limit', async (t) => {
  const { network, alice, bob } = await distantAgents(t, narrow)
  bob.handle('data', async function* () {
    yield* [noise(400_000), noise(400_000)]
    await never()
  })
  const values = alice.requestStream(bob.id, 'data', noise(400_000), { stallMs: 5000 })
  for (let i = 0; i < 2; i += 1) assert.equal((await network.run(values.next())).done, false)
  await assert.rejects(network.run(values.next(), 7000), timeout)
})

test('a streamed answer waits for a silent handler, unless its caller has set a limit', async (t) => {
  const { network, clock, alice, bob } = await distantAgents(t, office)
  bob.handle('data', async function* ({ signal }) {
    for (const size of [1, 2]) {
      await sleep(clock, 600_000, signal)
      yield noise(size)
    }
  })
  const read = (options = {}) =>
    network.run(
      Array.fromAsync(alice.requestStream(bob.id, 'data', noise(1), options)),
      1_300_000,
      1000,
    )
  assert.equal((await read()).length, 2)
  await assert.rejects(read({ stallMs: 90_000 }), { ...timeout, message: /raise stallMs/ })
  await assert.rejects(read({ timeoutMs: 90_000 }), { ...timeout, message: /raise timeoutMs/ })
})

test('a silent streamed answer ends when its path is lost, whoever has dialled', async (t) => {
  const { network, clock, alice, bob } = await distantAgents(t, office)
  for (const agent of [alice, bob]) agent.handle('data', never)
  const ends = [
    alice.requestStream(bob.id, 'data', noise(1)),
    bob.requestStream(alice.id, 'data', noise(1)),
  ].map((values) =>
    assert.rejects(values.next(), { code: /^SESSION_(PEER_DEAD|LOST|GOING_AWAY)$/ }),
  )
  await clock.advance(90_000)
  network.stall(200_000)
  await network.run(Promise.all(ends), 180_000, 1000)
})

test('a streamed request that cannot leave has the default limit', async (t) => {
  const { network, alice, bob } = await distantAgents(t, narrow)
  bob.handle('data', never)
  network.shape = { ...narrow, kbit: 4 }
  const values = alice.requestStream(bob.id, 'data', noise(2_000_000))
  await assert.rejects(network.run(values.next(), 300_000), { ...timeout, message: /stallMs/ })
})

test('a handler that hangs times out although transfers run beside it', async (t) => {
  const { alice, bob, timed } = await distantAgents(t, narrow)
  bob.handle('data', never)
  await Promise.all([pour(alice, bob), pour(bob, alice)])
  const ms = await timed(assert.rejects(alice.request(bob.id, 'data', noise(10)), timeout))
  assert.ok(ms >= 60_000 && ms < 66_000, `${ms}`)
})

test('a limit that the user has set is fixed, also if it equals the default', async (t) => {
  const limit = { timeoutMs: 60_000 }
  for (const [settings, options] of [
    [{ request: limit }, {}],
    [{}, limit],
  ]) {
    const { alice, bob, timed } = await distantAgents(t, narrow, settings as never)
    const answer = alice.request(bob.id, 'data', noise(3_000_000), options as never)
    assert.equal(Math.round(await timed(assert.rejects(answer, timeout))), 60_000)
  }
})

test('a loaded configuration that is passed on keeps its defaults', async (t) => {
  const loaded = loadConfiguration()
  assert.ok(loaded.ok)
  const { alice, bob, timed } = await distantAgents(t, narrow, { request: loaded.value.request })
  bob.handle('data', () => noise(1))
  assert.ok((await timed(alice.request(bob.id, 'data', noise(2_200_000)))) > 65_000)
})

test('a transfer below the minimum rate ends, and one above it does not', async (t) => {
  for (const kbit of [4, 16]) {
    const { network, alice, bob } = await distantAgents(t, narrow)
    bob.handle('data', () => noise(1))
    network.shape = { ...narrow, kbit }
    const answer = network.run(alice.request(bob.id, 'data', noise(100_000), { stallMs: 10_000 }))
    await (kbit < 8 ? assert.rejects(answer, timeout) : answer)
  }
})

test('beside a stream that fills the link, a critical request takes at most three round trips', async (t) => {
  const { clock, alice, bob, timed } = await distantAgents(t, poor)
  const flow = await pour(alice, bob)
  await clock.advance(20_000)
  assert.ok(flow.bytes > 0.9 * 20 * 125_000, `${flow.bytes}`)
  for (const [from, to] of [
    [alice, bob],
    [bob, alice],
  ] as const) {
    const ms = await timed(from.request(to.id, 'json', 1, { priority: 'critical' }))
    assert.ok(ms <= 900, `${ms}`)
  }
})

test('the window follows a link down and up, and streams in both directions outlive the health check', async (t) => {
  const { network, clock, alice, bob, timed } = await distantAgents(t, { ...poor, kbit: 10_000 })
  const flows = [await pour(alice, bob), await pour(bob, alice)]
  await clock.advance(5000)
  for (const [kbit, settleMs] of [
    [256, 120_000],
    [4000, 10_000],
  ] as const) {
    network.shape = { ...poor, kbit }
    await clock.advance(settleMs)
    for (const flow of flows) flow.bytes = 0
    await clock.advance(8000)
    for (const { bytes } of flows) assert.ok(bytes > 0.7 * kbit * 1000, `${bytes} at ${kbit}`)
    const ms = await timed(alice.sessions.ping(bob.id))
    assert.ok(ms < 1500, `${ms} at ${kbit}`)
  }
  assert.equal(network.connections, 1)
})

test('a session does not starve where other traffic adds a long delay', async (t) => {
  const { network, clock, alice, bob } = await distantAgents(t, poor)
  const flow = await pour(alice, bob)
  network.shape = { ...poor, tripMs: 1500 }
  await clock.advance(160_000)
  assert.ok(flow.bytes > 0.7 * 160 * 125_000, `${flow.bytes}`)
})

test('a subscriber gets everything across an outage', async (t) => {
  const { network, clock, alice, bob } = await distantAgents(t, poor)
  let count = 0
  await network.run(bob.topics.subscribe('news', () => void count++).ready)
  clock.setTimer(2000, () => network.stall(10_000))
  const publish = async () => {
    for (let i = 0; i < 500; i += 1) await alice.topics.publish('news', noise(4096))
    await alice.close({ ifUndelivered: 'fail' })
  }
  await network.run(publish())
  assert.equal(count, 500)
})

test('an acknowledged message may take longer than its default lifetime', async (t) => {
  const { alice, bob, timed } = await distantAgents(t, { ...narrow, kbit: 64 })
  bob.handle('data', () => {})
  const sent = alice.send(bob.id, 'data', noise(2_500_000), { delivery: 'at-least-once' })
  assert.ok((await timed(sent)) > 300_000)
})

test('an old session hands over although its queue takes minutes', async (t) => {
  const { network, alice, bob } = await distantAgents(t, narrow, { pool: { lifetimeMs: 10_000 } })
  const lengths: number[] = []
  bob.handle('data', ({ payload }) => void lengths.push(payload.length))
  for (const bytes of [3_000_000, 5]) await network.run(alice.send(bob.id, 'data', noise(bytes)))
  await network.run(alice.request(bob.id, 'json', 1))
  assert.deepEqual(lengths, [3_000_000, 5])
  assert.ok(network.connections > 1)
})

test('close delivers accepted messages across an outage, and a stream without end does not hold it', async (t) => {
  const { network, clock, alice, bob } = await distantAgents(t, narrow)
  let count = 0
  bob.handle('data', () => void count++)
  await pour(alice, bob)
  for (let i = 0; i < 100; i += 1) await alice.send(bob.id, 'data', noise(4096))
  clock.setTimer(3000, () => network.stall(10_000))
  await network.run(alice.close({ ifUndelivered: 'fail' }), 90_000)
  assert.equal(count, 100)
})

test('close keeps to a given drainMs, and reports what it leaves behind', async (t) => {
  const { alice, bob, timed } = await distantAgents(t, narrow)
  await alice.send(bob.id, 'data', noise(900_000))
  const closed = alice.close({ drainMs: 5000, ifUndelivered: 'fail' })
  assert.ok((await timed(assert.rejects(closed, { code: 'FABRIC_UNDELIVERED' }))) <= 7000)
})

test('close warns of one short message that went into a dead link some time ago', async (t) => {
  const { network, clock, alice, bob } = await distantAgents(t, poor)
  const warn = t.mock.method(process, 'emitWarning', () => {})
  await clock.advance(5000)
  network.stall(600_000)
  await alice.send(bob.id, 'json', 1)
  await clock.advance(6000)
  await network.run(alice.close(), 10_000)
  assert.match(String(warn.mock.calls[0]?.arguments[0]), new RegExp(`bytes for ${bob.id}`))
})

test('agents that close at the same time report no loss', async (t) => {
  const { network, alice, bob } = await distantAgents(t, poor)
  await alice.send(bob.id, 'json', 1)
  await network.run(alice.request(bob.id, 'json', 1))
  await network.run(Promise.all([alice, bob].map((one) => one.close({ ifUndelivered: 'fail' }))))
})

test('close does not send the rest of a request that was given up', async (t) => {
  const { network, alice, bob } = await distantAgents(t, narrow)
  const heard = t.mock.fn()
  bob.handle('data', heard)
  const answer = alice.request(bob.id, 'data', noise(8_000_000), { timeoutMs: 2000 })
  await assert.rejects(network.run(answer), timeout)
  void alice.send(bob.id, 'data', noise(5))
  await network.run(alice.close({ ifUndelivered: 'fail' }), 10_000)
  assert.equal(heard.mock.callCount(), 1)
})

test('a stream moves beside a long urgent message', async (t) => {
  const { clock, alice, bob } = await distantAgents(t, narrow)
  await alice.send(bob.id, 'data', noise(900_000), { priority: 'high' })
  const flow = await pour(alice, bob)
  await clock.advance(10_000)
  assert.ok(flow.bytes > 0 && flow.bytes < 50_000, `${flow.bytes}`)
})

test("a message that crosses the peer's goodbye is reported", async (t) => {
  const { network, clock, alice, bob } = await distantAgents(t, narrow)
  await clock.advance(2000)
  void bob.close()
  await clock.advance(50)
  await alice.send(bob.id, 'data', noise(6000))
  const closed = network.run(alice.close({ ifUndelivered: 'fail' }))
  await assert.rejects(closed, { code: 'FABRIC_UNDELIVERED' })
})

test('a peer that pings and reads nothing does not hold a closing agent', async (t) => {
  const { network, clock, alice, bob } = await distantAgents(t, poor)
  bob.handleStream('file', never)
  const stream = await alice.stream(bob.id, 'file')
  stream.write(noise(900_000))
  const ping = () => {
    if (bob.peers().length === 0) return
    bob.sessions.ping(alice.id).catch(() => {})
    clock.setTimer(25, ping)
  }
  ping()
  await assert.doesNotReject(network.run(alice.close(), 40_000))
})

test('a ping resolves after a short queue, and flush after a long one', async (t) => {
  const { network, alice, bob } = await distantAgents(t, narrow)
  const heard = t.mock.fn()
  bob.handle('data', heard)
  await alice.send(bob.id, 'data', noise(200_000))
  await network.run(alice.sessions.ping(bob.id))
  await alice.send(bob.id, 'data', noise(600_000))
  await network.run(alice.sessions.ping(bob.id))
  assert.equal(heard.mock.callCount(), 1)
  await network.run(alice.sessions.flush(bob.id))
  assert.equal(heard.mock.callCount(), 2)
})

test('the control method counts no subscriber whose link is dead', async (t) => {
  const { network, clock, alice, bob } = await distantAgents(t, narrow)
  await network.run(bob.topics.subscribe('news', () => {}).ready)
  const params = { topic: 'news', type: 'data', payload: new Uint8Array(2) }
  const publish = () => network.run(localControl({ agent: alice, clock }).call('publish', params))
  assert.equal((await publish()).delivered, 1)
  network.stall(600_000)
  const { delivered, failed } = await publish()
  assert.deepEqual([delivered, failed.map(({ agent }) => agent)], [0, [bob.id]])
})

for (const [late, stallAtMs, options] of [
  ['hello', 290, {}],
  ['answer', 400, {}],
  ['answer to a repeatable call', 400, { isRepeatable: true }],
] as const)
  test(`a handshake whose ${late} is delayed by a stall is repeated`, async (t) => {
    const { network, clock, alice, bob } = await distantAgents(t, poor)
    // Alice has one address, so no second attempt goes to another.
    await network.run(bob.disconnect(alice.id))
    await clock.advance(1000)
    const before = network.connections
    clock.setTimer(stallAtMs, () => network.stall(7000))
    assert.equal((await network.run(bob.request(alice.id, 'json', 1, options))).payload, 1)
    assert.equal(network.connections - before, 2)
  })

test('a wrong clock is reported after one handshake, also beside a dead address', async (t) => {
  const { network, clock, bob } = await distantAgents(t, poor)
  const ahead = new Proxy(clock, {
    get: (_, name) =>
      name === 'wallMs' ? () => clock.wallMs() + 8000 : Reflect.get(clock, name).bind(clock),
  })
  const transport = network.transportOf('192.0.2.4')
  const dial: typeof transport.dial = async (address, options) => {
    if (!address.includes('192.0.2.3')) return await transport.dial(address, options)
    await sleep(clock, 5000, options?.signal)
    throw new Error('no answer')
  }
  const cem = await createAgent({ transports: [{ ...transport, dial }], clock: ahead })
  t.after(() => network.run(cem.close()))
  const before = network.connections
  const joining = network.run(
    cem.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] }),
  )
  await assert.rejects(joining, { code: 'SESSION_TIMESTAMP' })
  assert.equal(network.connections - before, 1)
})

test('callers let the accept queue of a slow peer drain', { tags: ['slow'] }, async (t) => {
  const network = new VirtualNetwork(office)
  const { clock } = network
  const random = new SeededRandom(1)
  // Without this limit, the last in the queue would give up before their first refusal.
  const session = { handshakeTimeoutMs: 30_000 }
  const start = async (options: CreateAgentOptions) => {
    const agent = await createAgent({ clock, random, session, ...options })
    t.after(() => network.run(agent.close({ drainMs: 0 })))
    return agent
  }
  let [acceptMs, freeMs] = [0, 0]
  const transport = network.transportOf('192.0.2.1')
  const listen: typeof transport.listen = (address, accept) =>
    transport.listen(address, (stream) => {
      freeMs = Math.max(freeMs, clock.monotonicMs()) + acceptMs
      clock.setTimer(freeMs - clock.monotonicMs(), () => accept(stream))
    })
  const hub = await start({
    listen: ['/ip4/192.0.2.1/tcp/4001'],
    transports: [{ ...transport, listen }],
  })
  hub.handle('json', ({ payload }) => payload)
  const workers: NodeAgent[] = []
  for (let at = 0; at < 30; at += 1) {
    const worker = await start({ transports: [network.transportOf(`192.0.2.${at + 2}`)] })
    await network.run(worker.join(await hub.invite({ roles: ['member'] }), { roles: ['member'] }))
    await network.run(worker.disconnect(hub.id))
    workers.push(worker)
  }
  // The hellos of the last 20 are too old at their turn, and stay so if they all queue again at once.
  acceptMs = 450
  const answers = workers.map(async (one, at) => (await one.request(hub.id, 'json', at)).payload)
  assert.deepEqual(await network.run(Promise.all(answers)), [...workers.keys()])
})
