// What peers, programs and brokers cannot do to a bridge.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type Clock, silentLogger as logger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { type Bus, type BusMessage, bridgeBus, httpBridge, mqttBus, natsBus } from '@myelin/bridges'
import { FabricError } from '@myelin/fabric'
import { createAgent } from '@myelin/node'
import { eventually, freePort, skipWithoutTool, VirtualClock } from '@myelin/testkit'
import { crossingOf } from '../../src/feature/bridge-agent.ts'
import { startBroker } from '../brokers.ts'

const bytes = (text: string) => Buffer.from(text)
const handled = { delivery: 'at-least-once' } as const
let worlds = 0

/** The agent of a bridge, the peer that its operator calls bob, and one that calls itself so. */
async function openWorld() {
  const opened = new AsyncDisposableStack()
  worlds += 1
  const agent = opened.use(await createAgent({ listen: [`/memory/bridge-${worlds}`] }))
  const bob = opened.use(await createAgent({ name: 'robert' }))
  const other = opened.use(await createAgent({ name: 'bob' }))
  for (const peer of [bob, other]) {
    await peer.join(await agent.invite({ roles: ['member'] }), { roles: ['member'] })
    peer.handle('data', () => bytes(peer.id))
    peer.handle('echo', ({ payload }) => payload)
  }
  await agent.trust.add({
    agent: bob.id,
    name: 'bob',
    roles: ['member'],
    source: 'manual',
    addedMs: 1,
  })
  const crossing = crossingOf(agent, [])
  const http = async (clock: Clock = systemClock, admits = () => true) =>
    opened.use(await httpBridge({ crossing, clock, port: 0, admits })).url
  return {
    agent,
    bob,
    other,
    crossing,
    opened,
    http,
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  }
}

async function eventsAt(url: string): Promise<{ from: string; agent: string }[]> {
  const events: { from: string; agent: string }[] = []
  const { body } = await fetch(url)
  const write = (text: string) => {
    for (const [, data = ''] of text.matchAll(/^data: (.*)$/gm)) events.push(JSON.parse(data))
  }
  body
    ?.pipeThrough(new TextDecoderStream())
    .pipeTo(new WritableStream({ write }))
    .catch(() => {})
  return events
}

test('events of a bridge carry the proved id, and only names that the operator gave', async () => {
  await using world = await openWorld()
  const { agent, bob, other } = world
  const url = await world.http()
  const streams = [await eventsAt(`${url}/from`), await eventsAt(`${url}/topic/news`)]
  for (const peer of [bob, other]) {
    await peer.send(agent.id, 'data', bytes('hello'), handled)
    await eventually(() => peer.topics.publish('news', bytes('hello')).then(Boolean, () => false))
  }
  for (const events of streams) {
    await eventually(() => events.length === 2)
    assert.deepEqual(
      events.map(({ from, agent: id }) => [from, id]),
      [
        ['bob', bob.id],
        [other.id, other.id],
      ],
    )
  }
  const answer = await fetch(`${url}/ask/bob/data`, { method: 'POST', body: 'who?' })
  assert.equal(await answer.text(), bob.id, 'the name leads to the same peer')
})

test('a program that hangs up cancels its request at the handler', async () => {
  await using world = await openWorld()
  const stop = new AbortController()
  const aborted = Promise.withResolvers<unknown>()
  world.bob.handle('json', ({ signal }) => {
    stop.abort()
    aborted.resolve(once(signal, 'abort').then(() => signal.reason.code))
    return aborted.promise
  })
  const asking = { method: 'POST', body: '1', signal: stop.signal }
  await assert.rejects(fetch(`${await world.http()}/ask/bob/json`, asking))
  assert.equal(await aborted.promise, 'SESSION_REQUEST_CANCELLED')
})

test('a JSON number that would change is refused, and crosses as data', async () => {
  await using world = await openWorld()
  const url = await world.http()
  world.bob.handle('json', ({ payload }) => payload)
  const post = (type: string, body: string) =>
    fetch(`${url}/ask/bob/${type}`, { method: 'POST', body })
  for (const body of ['[12345678901234567890,0.1234567890123456789012]', '[1e999]', '1e-999']) {
    const refused = await post('json', body)
    assert.equal(refused.status, 400)
    assert.match(await refused.text(), /cannot be kept exactly/)
    assert.equal(await (await post('echo', body)).text(), body)
  }
  const exact = '[9007199254740991,0.1,1e+300,12345678901234567890]'
  assert.equal(await (await post('json', exact)).text(), exact)
})

test('a message that is not acknowledged in time is a 504, with advice that a program can follow', async () => {
  await using world = await openWorld()
  world.crossing.send = async () => {
    throw new FabricError('FABRIC_DELIVERY_TIMEOUT', 'late; raise ttlMs, or check the peer')
  }
  const answer = await fetch(`${await world.http()}/to/bob/data`, { method: 'POST', body: 'x' })
  assert.equal(answer.status, 504)
  assert.match(await answer.text(), /late; check the peer/)
})

test('programs cannot fill the types of a bridge', async () => {
  await using world = await openWorld()
  for (let count = 0; count < 1100; count += 1)
    await assert.rejects(world.crossing.send('nobody', `type-${count}`, bytes('')), {
      code: 'FABRIC_PEER_UNKNOWN',
    })
})

test('a check of an HTTP bridge that throws refuses that request', async () => {
  await using world = await openWorld()
  const url = await world.http(systemClock, () => assert.fail('the tokens cannot be read'))
  assert.equal((await fetch(`${url}/from`)).status, 500)
})

test('a reader that stands still loses its stream, and the sender is told', {
  tags: ['slow'],
}, async () => {
  await using world = await openWorld()
  const clock = new VirtualClock()
  const { host, port } = new URL(await world.http(clock))
  const socket = connect(Number(port), '127.0.0.1').on('error', () => {})
  world.opened.defer(() => void socket.destroy())
  socket.write(`GET /from HTTP/1.1\r\nHost: ${host}\r\n\r\n`)
  await once(socket, 'readable')
  let outcome: unknown
  // As JSON, this is far more than the buffers of the sockets hold.
  world.bob.request(world.agent.id, 'data', new Uint8Array(8_000_000)).catch((error) => {
    outcome = error.message
  })
  await eventually(() => {
    clock.advance(10_000)
    return outcome !== undefined
  })
  assert.match(`${outcome}`, /no program reads/)
})

test('an answer that a broker does not take is logged, and the bridge goes on', async () => {
  await using world = await openWorld()
  const takers: ((message: BusMessage) => void)[] = []
  const bus: Bus = {
    publish: async () => {},
    request: async (_path, payload) => payload,
    listen: async (_path, take) => void takers.push(take),
    [Symbol.asyncDispose]: async () => {},
  }
  const events: string[] = []
  const recording = { ...logger, log: (_level: string, event: string) => void events.push(event) }
  world.opened.use(await bridgeBus({ bus, crossing: world.crossing, logger: recording }))
  const answer = () => assert.fail('the connection is closed')
  takers[0]?.({ path: ['myelin', 'to', 'bob', 'echo'], payload: bytes('x'), answer })
  await eventually(() => events.includes('bridge-answer-failed'))
})

test('a message of a broker for a peer without a handler waits as mail', async () => {
  await using world = await openWorld()
  const takers: ((message: BusMessage) => unknown)[] = []
  const bus: Bus = {
    publish: async () => {},
    request: async (_path, payload) => payload,
    listen: async (_path, take) => void takers.push(take),
    [Symbol.asyncDispose]: async () => {},
  }
  world.opened.use(await bridgeBus({ bus, crossing: world.crossing, logger }))
  await takers[0]?.({ path: ['myelin', 'to', 'bob', 'json'], payload: bytes('7') })
  const got: unknown[] = []
  world.bob.handle('json', ({ payload }) => void got.push(payload))
  await eventually(() => got.includes(7))
})

test('programs at an MQTT broker can neither speak for a peer nor cut off the bridge', {
  tags: ['slow'],
  skip: skipWithoutTool('mosquitto'),
}, async () => {
  await using world = await openWorld()
  const { agent, other, crossing, opened } = world
  const folder = mkdtempSync(join(tmpdir(), 'myelin-'))
  opened.defer(() => rmSync(folder, { recursive: true }))
  const port = await freePort()
  const config = join(folder, 'mosquitto.conf')
  writeFileSync(config, `listener ${port} 127.0.0.1\nallow_anonymous true\nmax_packet_size 10000\n`)
  opened.use(await startBroker('mosquitto', ['-c', config], port))
  const url = `mqtt://127.0.0.1:${port}`
  opened.use(await bridgeBus({ bus: await mqttBus({ url, clock: systemClock }), crossing, logger }))
  const client = await (await import('mqtt')).connectAsync(url, { protocolVersion: 5 })
  opened.defer(() => client.endAsync(true))
  const heard: string[] = []
  client.on('message', (topic, _payload, { properties }) => {
    heard.push(`${topic} ${properties?.userProperties?.agent}`)
  })
  await client.subscribeAsync(['mine/+', 'myelin/from/#'])
  const ask = (to: string, responseTopic: string) =>
    client.publishAsync(`myelin/to/${to}/echo`, 'x', { qos: 1, properties: { responseTopic } })
  await ask('bob', 'myelin/from/bob/data')
  await ask('bob', 'mine/#')
  await ask('%00%1B', 'mine/error')
  await ask('bob', 'mine/last')
  await eventually(() => heard.length >= 2)
  assert.deepEqual(heard.splice(0), ['mine/error undefined', 'mine/last undefined'])
  await assert.rejects(other.send(agent.id, 'data', new Uint8Array(20_000), handled), /not taken/)
  await other.send(agent.id, 'data', bytes('short'), handled)
  await eventually(() => heard.length > 0)
  assert.deepEqual(heard, [`myelin/from/${other.id}/data ${other.id}`])
})

test('programs at a NATS server cannot speak for a peer, and see the id of one', {
  tags: ['slow'],
  skip: skipWithoutTool('nats-server'),
}, async () => {
  await using world = await openWorld()
  const { agent, bob, crossing, opened } = world
  const port = await freePort()
  opened.use(await startBroker('nats-server', ['-a', '127.0.0.1', '-p', String(port)], port))
  const url = `nats://127.0.0.1:${port}`
  opened.use(await bridgeBus({ bus: await natsBus({ url }), crossing, logger }))
  const client = await (await import('@nats-io/transport-node')).connect({ servers: url })
  opened.defer(() => client.close())
  const heard = client.subscribe('myelin.from.>')[Symbol.asyncIterator]()
  client.publish('myelin.to.bob.echo', 'forged', { reply: 'myelin.from.bob.data' })
  await client.request('myelin.to.bob.echo', 'later', { timeout: 30_000 })
  await bob.send(agent.id, 'data', bytes('real'), handled)
  const { value } = await heard.next()
  assert.deepEqual([value?.string(), value?.headers?.get('Myelin-Agent')], ['real', bob.id])
})
