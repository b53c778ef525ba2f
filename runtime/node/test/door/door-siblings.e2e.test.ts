// Programs of one agent reach each other, within their rights, and never themselves.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { silentLogger, utf8Encode } from '@myelin/base'
import { doorPath, listenForDoor } from '@myelin/door/socket'
import { Refusal } from '@myelin/fabric'
import { dialDoor } from '@myelin/fixtures/agents/door-client'
import { attempt } from '@myelin/fixtures/agents/door-world'
import { eventually } from '@myelin/testkit'
import { jsonType } from '@myelin/wire'
import { op } from '../../../../packages/door/src/protocol/door-frame.ts'
import {
  attachAgent,
  type CreateAgentOptions,
  connectControl,
  createAgent,
  type DoorLimits,
  loadConfiguration,
  startDaemon,
} from '../../src/index.ts'

const listen = ['/ip4/127.0.0.1/tcp/0']
const json = { type: 'json' } as const

/** An agent with a door in its home. The daemon has no hosting program. */
async function openOffice(kind: 'hosted' | 'daemon' = 'hosted', more: CreateAgentOptions = {}) {
  const opened = new AsyncDisposableStack()
  const home = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-'))).path
  const logger = silentLogger
  const start = async () => {
    if (kind === 'hosted')
      return opened.use(
        await createAgent({ name: 'office', home, control: true, listen, logger, ...more }),
      )
    const loaded = loadConfiguration({ code: { name: 'office', listen } })
    assert.ok(loaded.ok)
    const daemon = await startDaemon({ configuration: loaded.value, home, logger, show: () => {} })
    return opened.use(daemon).agent
  }
  let sockets = 0
  const attach = async (only?: DoorLimits) => {
    sockets += 1
    const socket = only ? join(home, `${sockets}.sock`) : doorPath(home)
    if (only) opened.use(await listenForDoor(socket, { home, only }))
    return opened.use(await attachAgent({ socket, logger }))
  }
  const frames = async () => {
    const client = dialDoor(doorPath(home))
    await client.outcome()
    return client
  }
  const office = await start()
  return { office, home, start, attach, frames, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

test('requests have answers, refusals, failures, deadlines and cancellation', async () => {
  await using world = await openOffice('daemon')
  const [caller, worker] = [await world.attach(), await world.attach()]
  const reasons: string[] = []
  let waiting = 0
  await worker.handle('json', async ({ payload, from, signal }) => {
    if (payload === 'refuse') throw new Refusal('not today')
    if (payload === 'fail') throw new Error('a secret')
    if (payload !== 'wait') return from
    waiting += 1
    await new Promise((resolve) => signal.addEventListener('abort', resolve))
    return reasons.push(signal.reason.code)
  }).ready
  const { id } = world.office
  for (const to of ['office', id]) {
    const { from, payload } = await caller.request(to, 'json', 1)
    assert.deepEqual([from, payload], [id, id])
  }
  const ask = (what: string, options = {}) => caller.request('office', 'json', what, options)
  await assert.rejects(ask('refuse'), { code: 'FABRIC_HANDLER_REFUSED', message: /not today/ })
  await assert.rejects(ask('fail'), { code: 'FABRIC_HANDLER_FAILED', message: /handler failed$/ })
  const stop = new AbortController()
  const cancelled = ask('wait', { signal: stop.signal })
  await eventually(() => waiting === 1)
  stop.abort()
  await assert.rejects(cancelled)
  await eventually(() => reasons[0] === 'SESSION_REQUEST_CANCELLED')
  await assert.rejects(ask('wait', { timeoutMs: 200 }), { code: 'SESSION_REQUEST_TIMEOUT' })
  assert.deepEqual(world.office.peers(), [])
  assert.equal(world.office.stats().traffic.messagesSent, 0)
})

test('messages keep their order, and the hosting program takes part in both directions', async () => {
  await using world = await openOffice()
  const { office } = world
  const attached = await world.attach()
  for (const { types } of [office, attached])
    for (const name of ['up', 'down']) types.register(jsonType({ name }))
  const [up, down]: [unknown[], unknown[]] = [[], []]
  office.handle('up', ({ payload }) => void up.push(payload))
  await attached.handle('down', ({ payload }) => void down.push(payload)).ready
  const numbers = Array.from({ length: 2000 }, (_, at) => at)
  await Promise.all(numbers.map((one) => office.send('office', 'down', one)))
  await Promise.all(numbers.map((one) => attached.send('office', 'up', one)))
  await office.send('office', 'down', 'last', { delivery: 'at-least-once' })
  await attached.send('office', 'up', 'last', { delivery: 'at-least-once' })
  assert.deepEqual(down, [...numbers, 'last'])
  assert.deepEqual(up, [...numbers, 'last'])

  await attached.handle('json', async function* () {
    yield* ['a', 'b']
  }).ready
  const parts = await Array.fromAsync(
    office.requestStream(office.id, 'json', 0),
    (one) => one.payload,
  )
  assert.deepEqual(parts, ['a', 'b'])
  assert.deepEqual((await office.broadcast('down', 'all')).delivered, [office.id])
  assert.deepEqual((await attached.broadcast('up', 'all')).delivered, [office.id])
  assert.deepEqual((await office.broadcast('up', 'own')).delivered, [])
  await eventually(() => down.at(-1) === 'all' && up.at(-1) === 'all')
})

test('a sender waits for a program that does not read, and large messages are refused', async () => {
  await using world = await openOffice('hosted', { limits: { messageBytesMax: 1 << 20 } })
  const reader = await world.frames()
  await attempt(reader, { op: op.listen, type: 'data' }, { credit: 1 })
  const send = (bytes: number, signal?: AbortSignal) =>
    world.office.send('office', 'data', new Uint8Array(bytes), { signal })
  await assert.rejects(send(2 << 20), { code: 'SESSION_MESSAGE_TOO_LARGE' })
  const flood = async () => {
    for (let sent = 0; sent < 400; sent += 1) await send(1 << 19, AbortSignal.timeout(1000))
  }
  await assert.rejects(flood(), { name: 'TimeoutError' })
  reader.end()
})

test('a type that only its sender, or only the daemon, handles is an error', async () => {
  await using world = await openOffice('daemon')
  const [one] = [await world.attach(), await world.attach()]
  await one.handle('json', () => 1).ready
  const error = { code: 'NODE_PEER', message: /is this agent itself, and no other program/ }
  await assert.rejects(one.request('office', 'json', 1), error)
  await assert.rejects(one.send('office', 'data', new Uint8Array(1)), error)
  await assert.rejects(one.request('office', 'echo', new Uint8Array(1)), error)
  const program = await world.frames()
  const gossip = { op: op.message, peer: 'office', type: 'mesh-gossip' }
  assert.equal(await attempt(program, gossip), 'NODE_DOOR_FORBIDDEN')
})

test('a lone hosting program cannot reach itself', async () => {
  await using world = await openOffice()
  const { office } = world
  office.handle('json', () => 1)
  office.topics.subscribe('news', () => assert.fail())
  const code = 'FABRIC_PEER_UNKNOWN'
  await assert.rejects(office.request(office.id, 'json', 1), { code })
  await assert.rejects(office.send(office.id, 'json', 1), { code })
  await assert.rejects(office.mail.send(office.id, 'json', 1), { code })
  await assert.rejects(office.topics.publish('news', 1, json), { code: 'FABRIC_NO_SUBSCRIBER' })
})

test('programs that share a type take turns, without the sender', async () => {
  await using world = await openOffice('daemon')
  const programs = [await world.attach(), await world.attach(), await world.attach()] as const
  const handled: number[] = []
  for (const [at, program] of programs.entries())
    await program.handle('json', () => handled.push(at), { isShared: true }).ready
  for (let turn = 0; turn < 4; turn += 1) await programs[0].request('office', 'json', 0)
  for (let turn = 0; turn < 2; turn += 1)
    await programs[0].mail.send('office', 'json', 0, { receipt: 'read' })
  assert.deepEqual(handled, [1, 2, 1, 2, 1, 2])
})

test('mail waits for another program, with receipts, keys and dead letters', async () => {
  await using world = await openOffice()
  const sender = await world.attach()
  using own = sender.mail.inbox()
  const stolen = own.next({ timeoutMs: 500 })
  const receipt = await sender.mail.send('office', 'json', 'once', { idempotencyKey: 'a' })
  assert.equal(receipt.level, 'stored')
  await sender.mail.send('office', 'json', 'once', { idempotencyKey: 'a' })
  assert.equal(await stolen, undefined)

  using inbox = world.office.mail.inbox()
  ;(await inbox.next())?.release()
  const again = await inbox.next()
  assert.deepEqual([again?.payload, again?.from], ['once', world.office.id])
  await again?.ack()
  const refused = assert.rejects(sender.mail.send('office', 'json', 'bad', { receipt: 'read' }))
  const bad = await inbox.next()
  assert.equal(bad?.payload, 'bad')
  await bad?.refuse()
  await refused
  assert.ok(world.office.mail.box.deadLetters().some(({ side }) => side === 'in'))
})

test('mail of the hosting program outlasts a restart, and its own handler does not get it', async () => {
  await using world = await openOffice()
  await (await world.attach()).close()
  world.office.handle('json', () => {})
  await world.office.mail.send('office', 'json', 1, { path: 'relay' })
  await world.office.close()
  const office = await world.start()
  office.handle('json', () => {})
  await office.mail.send('office', 'json', 2)
  using inbox = (await world.attach()).mail.inbox()
  assert.deepEqual([(await inbox.next())?.payload, (await inbox.next())?.payload], [1, 2])
})

test('publications reach the other programs, which count as one subscriber', async () => {
  await using world = await openOffice()
  const { office } = world
  await using peer = await createAgent({ listen })
  await peer.join(await office.invite({ roles: ['member'] }), { roles: ['member'] })
  const [one, two] = [await world.attach(), await world.attach()]
  const received: string[] = []
  for (const [name, program] of Object.entries({ one, two, office, peer } as Record<
    string,
    Pick<typeof one, 'topics'>
  >))
    await program.topics.subscribe('orders/*', ({ payload, from }) => {
      received.push(`${name} ${payload} ${from === office.id}`)
    }).ready
  assert.deepEqual(await one.topics.publish('orders/paid', 1, json), { delivered: 2, failed: [] })
  const isFor = (id: string) => id === peer.id
  assert.equal((await office.topics.publish('orders/paid', 2, { ...json, isFor })).delivered, 1)
  assert.equal((await office.topics.publish('orders/paid', 3, json)).delivered, 2)
  await eventually(() => received.length >= 7)
  const expected = ['office 1', 'one 3', 'peer 1', 'peer 2', 'peer 3', 'two 1', 'two 3']
  assert.deepEqual(
    received.sort(),
    expected.map((line) => `${line} true`),
  )

  using reader = office.topics.subscribe('read')
  await one.topics.publish('read', 4, json)
  assert.equal((await reader.next()).value.payload, 4)
  reader[Symbol.dispose]()
  await assert.rejects(one.topics.publish('read', 5, json), { code: 'FABRIC_NO_SUBSCRIBER' })
})

test('limits hold for the sender and for the receiver', async () => {
  await using world = await openOffice()
  const { office } = world
  await using peer = await createAgent({ name: 'peer', listen })
  await peer.join(await office.invite({ roles: ['member'] }), { roles: ['member'] })
  const outward = await world.attach({ peers: [peer.id] })
  const inward = await world.attach({ peers: ['office'], types: ['news', 'data'] })
  const [forbidden, noSubscriber] = [
    { code: 'NODE_DOOR_FORBIDDEN' },
    { code: 'FABRIC_NO_SUBSCRIBER' },
  ]
  const bytes = new Uint8Array(1)
  office.handle('data', ({ payload }) => payload)
  await assert.rejects(outward.request('office', 'data', bytes), forbidden)
  await assert.rejects(outward.mail.send(office.id, 'data', bytes), forbidden)
  await assert.rejects(inward.request('office', 'json', 1), forbidden)
  await inward.request('office', 'data', bytes)

  await outward.handle('json', () => assert.fail()).ready
  await assert.rejects(office.request(office.id, 'json', 1), { code: 'FABRIC_PEER_UNKNOWN' })
  await office.mail.send('office', 'json', 'waits')
  using inbox = (await world.attach()).mail.inbox()
  assert.equal((await inbox.next())?.payload, 'waits')

  await outward.topics.subscribe('news', () => assert.fail()).ready
  await assert.rejects(office.topics.publish('news', bytes), noSubscriber)
  await inward.topics.subscribe('news', () => {}).ready
  await assert.rejects(office.topics.publish('news', 1, json), noSubscriber)
  await assert.rejects(outward.topics.publish('news', bytes), noSubscriber)
  assert.equal((await office.topics.publish('news', bytes)).delivered, 1)
})

test('byte streams lead to the program that accepts them', async () => {
  await using world = await openOffice()
  const program = await world.frames()
  await attempt(program, { op: op.accept, type: 'data' })
  assert.equal(await attempt(program, { op: op.stream, peer: 'office', type: 'data' }), 'NODE_PEER')
  const stream = await world.office.stream('office', 'data')
  stream.write(utf8Encode('hello'))
  stream.finish()
  const opened = await program.next()
  assert.deepEqual([opened?.op, opened?.peer], [op.stream, world.office.id])
  assert.equal(`${(await program.next())?.payload}`, 'hello')
  program.send({ op: op.data, id: opened?.id ?? 0, payload: Buffer.from('back') })
  program.send({ op: op.end, id: opened?.id ?? 0 })
  assert.equal(`${Buffer.concat(await Array.fromAsync(stream))}`, 'back')
  program.end()
})

test('mesh topics and pools include the other programs', async () => {
  await using world = await openOffice('hosted', { mesh: { isOn: true } })
  const { mesh, id } = world.office
  assert.ok(mesh)
  const program = await world.frames()
  await attempt(program, { op: op.subscribe, type: 'news' }, { isMesh: true })
  const received: unknown[] = []
  mesh.subscribe('news', ({ payload }) => void received.push(payload))
  assert.equal(await mesh.publish('news', 1, 'json'), 1)
  assert.equal(`${(await program.next())?.payload}`, '1')
  const two = { op: op.publish, type: 'news', payload: Buffer.from('2') }
  assert.equal(await attempt(program, two, { isMesh: true, ...json }), 'ok')
  await eventually(() => received.length > 0)
  assert.deepEqual(received, [2])

  mesh.serve('pool', 'json', () => 'served')
  await assert.rejects(mesh.anycast('pool', 'json', 1), { code: 'FABRIC_NO_SUBSCRIBER' })
  const options = JSON.stringify({ topic: 'pool' })
  program.send({ op: op.request, id: 9, type: 'json', options, payload: Buffer.from('1') })
  const answer = await program.next()
  assert.deepEqual([answer?.peer, `${answer?.payload}`], [id, '"served"'])
  assert.deepEqual(mesh.members(), [])
})

test('the commands count as another program', async () => {
  await using world = await openOffice('daemon')
  await using control = await connectControl(world.home)
  const message = { type: 'json', payload: utf8Encode('1') }
  await assert.rejects(control.call('send', { to: 'office', ...message }), { code: 'NODE_PEER' })
  const program = await world.attach()
  const kinds: string[] = []
  await program.handle('json', ({ kind }) => kinds.push(kind)).ready
  await program.topics.subscribe('news', ({ topic }) => void kinds.push(topic)).ready
  await control.call('send', { to: 'office', ...message })
  await control.call('request', { to: 'office', ...message })
  await control.call('send', { to: 'office', receipt: 'read', ...message })
  assert.equal((await control.call('publish', { topic: 'news', ...message })).delivered, 1)
  await eventually(() => kinds.length === 4)
  assert.deepEqual(kinds, ['message', 'request', 'message', 'news'])
})

test('a program in Python sends text to the codec of the hosting program', async () => {
  await using world = await openOffice()
  world.office.types.register(jsonType({ name: 'kind' }))
  const seen: unknown[] = []
  world.office.handle('kind', ({ payload }) => void seen.push(payload))
  const source = `
import sys
from myelin.sync import Agent
with Agent(sys.argv[1], attach=True) as office:
    office.request("office", "kind", "12")
    office.request("office", "kind", {"a": 1})`
  const root = join(import.meta.dirname, '../../../..')
  const command = [process.execPath, '--conditions=@myelin/source', `${root}/apps/cli/src/main.ts`]
  const env = {
    ...process.env,
    PYTHONPATH: `${root}/sdks/python/src`,
    MYELIN_COMMAND: command.join(' '),
  }
  await promisify(execFile)('python3', ['-B', '-c', source, world.home], { env, timeout: 30_000 })
  assert.deepEqual(seen, ['12', { a: 1 }])
})

test('the last message of a program arrives, and its requests are cancelled', async () => {
  await using world = await openOffice()
  const [leaving, staying] = [await world.attach(), await world.attach()]
  const received: unknown[] = []
  await staying.handle('json', ({ payload, kind, signal }) => {
    received.push(payload)
    if (kind === 'message') return undefined
    return new Promise((resolve) => signal.addEventListener('abort', resolve)).then(() =>
      received.push('cancelled'),
    )
  }).ready
  const asked = assert.rejects(leaving.request('office', 'json', 'asked'))
  await leaving.send('office', 'json', 'attached')
  await leaving.close()
  await asked
  await eventually(() => received.length === 3)
  await world.office.send('office', 'json', 'hosting')
  await world.office.close()
  await eventually(() => received.length === 4)
  assert.deepEqual(received, ['asked', 'attached', 'cancelled', 'hosting'])
})
