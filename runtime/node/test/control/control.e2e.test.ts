import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import {
  type Control,
  connectControl,
  coreOf,
  createAgent,
  createLogger,
  localControl,
  type NodeAgent,
  serveHome,
} from '@myelin/node'
import { encodeFrame, FrameReader, op } from '../../../../packages/door/src/protocol/door-frame.ts'

const root = mkdtempSync(join(tmpdir(), 'myelin-control-'))
after(() => rmSync(root, { recursive: true }))
let homes = 0

/** A home whose path fits a socket. */
function newHome(): string {
  homes += 1
  return join(root, String(homes))
}

const payload = utf8Encode

interface Scene extends AsyncDisposable {
  readonly home: string
  readonly alice: NodeAgent
  readonly bob: NodeAgent
  readonly control: Control
}

/** Alice is served on a socket; bob has joined her and is reached over memory. */
async function scene(): Promise<Scene> {
  const stack = new AsyncDisposableStack()
  const home = newHome()
  const door = `/memory/control-${homes}`
  const alice = stack.use(await createAgent({ name: 'alice', home, listen: [door] }))
  const bob = stack.use(await createAgent({ name: 'bob' }))
  await meet(alice, bob)
  stack.use(await serveHome(alice, { home }))
  const control = stack.use(await connectControl(home))
  return { home, alice, bob, control, [Symbol.asyncDispose]: () => stack.disposeAsync() }
}

/** Bob joins; with the pong, the session is open on alice's side too. */
async function meet(alice: NodeAgent, bob: NodeAgent): Promise<void> {
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  await bob.sessions.ping(alice.id)
}

/** A program that says hello with these options. Resolves with the answer to its call, or the error. */
async function callAs(path: string, hellos: readonly object[], method: string) {
  const socket = connect(path)
  for (const options of hellos)
    socket.write(
      encodeFrame({ op: op.hello, id: 1, options: JSON.stringify({ version: 1, ...options }) }),
    )
  socket.write(encodeFrame({ op: op.call, id: 2, type: method }))
  const frames = new FrameReader()
  const answers: Record<string, unknown>[] = []
  for await (const chunk of socket) {
    frames.push(
      chunk,
      ({ id, payload }) => void (id !== 1 && answers.push(JSON.parse(`${payload}`))),
    )
    if (answers.length > 0) break
  }
  return answers[0] ?? {}
}

test('the socket is for this user alone', { skip: process.platform === 'win32' }, async () => {
  await using around = await scene()
  const info = statSync(join(around.home, 'door.sock'))
  assert.ok(info.isSocket())
  assert.equal(info.mode & 0o777, 0o600)
  assert.equal(statSync(join(around.home, 'door.key')).mode & 0o777, 0o600)
  assert.equal(statSync(around.home).mode & 0o777, 0o700)
})

test('status and peers tell who runs and with whom it talks', async () => {
  await using around = await scene()
  const { alice, bob, control } = around
  const status = await control.call('status', {})
  assert.deepEqual([status.agent, status.name, status.pid], [alice.id, 'alice', process.pid])
  assert.deepEqual([status.peers, status.addresses], [1, alice.addresses])
  const [peer] = (await control.call('peers', {})).peers
  assert.deepEqual([peer?.agent, peer?.name, peer?.roles], [bob.id, 'bob', ['member']])
  assert.deepEqual([peer?.direction, peer?.transport], ['in', 'memory'])
})

test('send reaches a handler, request brings its answer, ping measures', async () => {
  await using around = await scene()
  const { bob, control } = around
  const heard: unknown[] = []
  bob.handle('data', (message) => void heard.push([message.kind, message.payload]))
  bob.handle('echo', (message) => message.payload)
  const sent = await control.call('send', { to: 'bob', type: 'data', payload: payload('hi') })
  assert.deepEqual(sent, { agent: bob.id, name: 'bob', bytes: 2 })
  assert.deepEqual(heard, [['message', utf8Encode('hi')]])
  const answer = await control.call('request', { to: bob.id, type: 'echo', payload: payload('x') })
  assert.deepEqual(answer, { from: bob.id, type: 'echo', payload: payload('x') })
  const { roundTripMs } = await control.call('ping', { to: 'bob' })
  assert.ok(roundTripMs >= 0)
})

test('a type of one’s own needs to be called that, or it is refused as a typing error', async () => {
  await using around = await scene()
  const { bob, control } = around
  const message = { to: 'bob', type: 'my-type', payload: payload('x') }
  await assert.rejects(control.call('send', message), { code: 'FABRIC_TYPE_UNKNOWN' })
  const { promise: arrived, resolve } = Promise.withResolvers<unknown>()
  bob.types.register<Uint8Array>({
    name: 'my-type',
    encode: (bytes) => bytes,
    decode: (value) => ({ ok: true, value }),
  })
  bob.handle('my-type', (received) => resolve(received.payload))
  await control.call('send', { ...message, isCustom: true })
  assert.deepEqual(await arrived, utf8Encode('x'))
})

test('the errors of methods keep their code, message and kind', async () => {
  await using around = await scene()
  const { alice, bob, control } = around
  const send = { type: 'data', payload: payload('') }
  const stranger = (await createAgent()).id
  await control.call('trust-add', { agent: bob.id, name: 'bob' })
  const faults: readonly (readonly [() => Promise<unknown>, object])[] = [
    [
      () => control.call('send', { ...send, to: 'carol' }),
      { code: 'FABRIC_PEER_UNKNOWN', kind: 'usage' },
    ],
    [
      () => control.call('send', { ...send, to: '/ip4/1.2.3.4' }),
      { code: 'NODE_CONTROL', kind: 'usage' },
    ],
    [
      () => control.call('send', { ...send, to: stranger }),
      { code: 'NODE_PEER', message: /trust add/ },
    ],
    [() => control.call('request', { ...send, to: bob.id }), { code: 'FABRIC_NO_HANDLER' }],
    [
      () => control.call('request', { to: 'bob', type: 'status-update', payload: payload('x') }),
      { code: 'NODE_CONTROL', message: /does not fit the type "status-update"/ },
    ],
    [
      () => control.call('join', { token: 'myelin-join-x' }),
      { code: 'NODE_CONTROL', message: /copy all of it/ },
    ],
    [
      () => control.call('trust-add', { agent: alice.id }),
      { code: 'NODE_PEER', message: /itself/ },
    ],
    [
      () => control.call('trust-add', { agent: stranger, roles: ['king'] }),
      { code: 'NODE_CONTROL' },
    ],
    [() => control.call('trust-add', { agent: stranger, name: '/x' }), { code: 'NODE_CONTROL' }],
    [() => control.call('trust-add', { agent: stranger, name: 'bob' }), { code: 'NODE_PEER' }],
    [() => control.call('trust-remove', { agent: 'nobody' }), { code: 'NODE_PEER' }],
    [() => control.call('invite', { addresses: ['nowhere'] }), { code: 'NODE_CONTROL' }],
  ]
  for (const [call, expected] of faults) await assert.rejects(call(), expected)
})

test('a request that nobody answers ends at its deadline', async () => {
  await using around = await scene()
  const { bob, control } = around
  const { promise, resolve } = Promise.withResolvers<Uint8Array>()
  bob.handle('echo', () => promise)
  const call = control.call('request', {
    to: 'bob',
    type: 'echo',
    payload: payload(''),
    timeoutMs: 50,
  })
  await assert.rejects(call, { code: 'SESSION_REQUEST_TIMEOUT', kind: 'recoverable' })
  resolve(new Uint8Array())
})

test('an invitation lets one agent in, in its role, and names the addresses asked for', async () => {
  await using around = await scene()
  const { alice, control } = around
  const asked = { roles: ['worker'], lifetimeMs: 60_000, addresses: ['/ip4/192.0.2.1/tcp/4001'] }
  const elsewhere = await control.call('invite', asked)
  assert.deepEqual([elsewhere.roles, elsewhere.addresses], [['worker'], asked.addresses])
  const { token } = await control.call('invite', { roles: ['worker'] })
  await using carol = await createAgent({ name: 'carol' })
  const parts = { agent: carol, clock: systemClock }
  const joined = await localControl(parts).call('join', { token })
  assert.deepEqual([joined.agent, joined.name], [alice.id, 'alice'])
  assert.deepEqual(alice.trust.get(carol.id)?.roles, ['worker'])
  assert.equal(coreOf(carol).peerMemory.get(alice.id)?.isJoined, true)
  await using dave = await createAgent({ name: 'dave' })
  const again = localControl({ ...parts, agent: dave }).call('join', { token })
  await assert.rejects(again, { code: 'SESSION_TOKEN_UNKNOWN' })
  assert.deepEqual(dave.trust.list(), [])
})

test('trust is listed with the name that a peer gives itself, changed, and ends a session', async () => {
  await using around = await scene()
  const { alice, bob, control } = around
  const [entry] = (await control.call('trust-list', {})).entries
  assert.deepEqual([entry?.agent, entry?.ownName], [bob.id, 'bob'])
  await control.call('trust-add', { agent: bob.id, name: 'robert' })
  assert.deepEqual([alice.trust.get(bob.id)?.roles, alice.peers().length], [['member'], 1])
  await control.call('trust-add', { agent: bob.id, roles: ['observer'] })
  assert.equal(alice.trust.get(bob.id)?.name, 'robert')
  assert.equal(alice.peers().length, 0, 'a session with the old roles has ended')
  const removed = await control.call('trust-remove', { agent: 'robert' })
  assert.deepEqual([removed.entry.agent, removed.isConfigured], [bob.id, false])
  assert.equal(alice.trust.get(bob.id), undefined)
  await assert.rejects(bob.connect(alice.id), { code: 'SESSION_NOT_TRUSTED' })
})

test('an address given with the trust is remembered', async () => {
  await using around = await scene()
  await using carol = await createAgent({ name: 'carol', listen: ['/memory/control-carol'] })
  await carol.trust.add({ agent: around.alice.id, roles: ['member'], source: 'manual', addedMs: 0 })
  const agent = `/memory/control-carol/p2p/${carol.id}`
  await around.control.call('trust-add', { agent, name: 'carol' })
  assert.deepEqual(coreOf(around.alice).peerMemory.get(carol.id)?.addresses, [
    '/memory/control-carol',
  ])
  assert.equal((await around.control.call('ping', { to: 'carol' })).agent, carol.id)
})

test('an agent that is asked to call itself says so', async () => {
  await using around = await scene()
  await assert.rejects(around.control.call('ping', { to: 'alice' }), {
    code: 'NODE_PEER',
    message: /"alice" is this agent itself/,
  })
})

test('two peers of one name are told apart by their ids', async () => {
  await using around = await scene()
  await using other = await createAgent({ name: 'bob' })
  await meet(around.alice, other)
  await assert.rejects(around.control.call('ping', { to: 'bob' }), {
    code: 'NODE_PEER',
    message: /2 trusted agents are called "bob"/,
  })
  assert.equal((await around.control.call('ping', { to: other.id })).agent, other.id)
})

test('a caller hears what is wrong with a call, and may go on', async () => {
  await using around = await scene()
  const { control } = around
  await assert.rejects(control.call('dance' as never, {} as never), {
    code: 'NODE_CONTROL',
    kind: 'usage',
    message: /vault-set/,
  })
  assert.equal((await control.call('trust-list', {})).entries.length, 1)
})

test('only a program with the key of the home is a command', async () => {
  await using around = await scene()
  const path = join(around.home, 'door.sock')
  const key = readFileSync(join(around.home, 'door.key'), 'utf8')
  assert.ok('entries' in (await callAs(path, [{ key }], 'trust-list')))
  assert.ok('restraints' in (await callAs(path, [{ key }], 'restraints')))
  assert.equal((await callAs(path, [{}], 'trust-list')).code, 'NODE_DOOR_FORBIDDEN')
  assert.equal((await callAs(path, [{}], 'restraints')).reason, 'unknown_method')
  for (const wrong of ['0'.repeat(64), key.slice(1), `${key}0`])
    assert.equal((await callAs(path, [{ key: wrong }], 'trust-list')).reason, 'wrong_key')
  // A limited socket says hello for its program.
  const limited = { types: ['data'] }
  assert.equal((await callAs(path, [limited, { key }], 'trust-list')).code, 'NODE_DOOR')
  assert.equal((await callAs(path, [{ key }, limited], 'trust-list')).code, 'NODE_DOOR_FORBIDDEN')
})

test('commands go on when the key is lost or cut short', async () => {
  await using around = await scene()
  const path = join(around.home, 'door.key')
  for (const damage of [() => rmSync(path), () => writeFileSync(path, '')]) {
    damage()
    await using control = await connectControl(around.home)
    assert.equal((await control.call('trust-list', {})).entries.length, 1)
  }
})

test('the largest message passes in both directions', async () => {
  await using around = await scene()
  around.bob.handle('echo', (message) => message.payload)
  const bytes = new Uint8Array(15 * 2 ** 20).fill(7)
  const answer = await around.control.call('request', { to: 'bob', type: 'echo', payload: bytes })
  assert.ok(Buffer.compare(answer.payload, bytes) === 0)
})

test('a call that its command gives up ends at the peer', async () => {
  await using around = await scene()
  const [stop, ended] = [new AbortController(), Promise.withResolvers<Uint8Array>()]
  around.bob.handle('echo', ({ signal }) => {
    signal.addEventListener('abort', () => ended.resolve(new Uint8Array()))
    stop.abort()
    return ended.promise
  })
  const params = { to: 'bob', type: 'echo', payload: payload('') }
  await assert.rejects(around.control.call('request', params, stop), { name: 'AbortError' })
  await ended.promise
})

test('a command outlasts a pause of its agent', async (t) => {
  const home = mkdtempSync(join(root, 'paused-'))
  await using paused = createServer((socket) => socket.on('error', () => {}).resume())
  await once(paused.listen(join(home, 'door.sock')), 'listening')
  const { mock } = t.mock.method(systemClock, 'setTimer')
  await using control = await connectControl(home)
  for (let at = 0; at < Math.min(mock.callCount(), 10); at += 1) mock.calls[at]?.arguments[1]()
  assert.equal(control.isOpen, true)
})

test('calls in progress hear that the daemon ends, and the socket is gone', async () => {
  const stack = new AsyncDisposableStack()
  await using _all = stack
  const home = newHome()
  const alice = stack.use(await createAgent({ home, listen: [`/memory/control-${homes}`] }))
  const bob = stack.use(await createAgent({ name: 'bob' }))
  await meet(alice, bob)
  const { promise, resolve } = Promise.withResolvers<Uint8Array>()
  const { promise: begun, resolve: begin } = Promise.withResolvers<void>()
  bob.handle('echo', () => {
    begin()
    return promise
  })
  const server = await serveHome(alice, { home })
  await using control = await connectControl(home)
  const call = control.call('request', { to: 'bob', type: 'echo', payload: payload('') })
  await begun
  const failed = assert.rejects(call, { code: 'NODE_CONTROL', kind: 'recoverable' })
  await server[Symbol.asyncDispose]()
  await failed
  resolve(new Uint8Array())
  await assert.rejects(connectControl(home), { code: 'NODE_DAEMON_ABSENT', message: /myelin up/ })
})

test('a call that waits for mail hears that the agent is shutting down', async () => {
  await using around = await scene()
  const waiting = around.control.call('inbox', { waitMs: 30_000 })
  const failed = assert.rejects(waiting, { code: 'FABRIC_CLOSED' })
  await around.control.call('status', {})
  await around.alice.close()
  await failed
})

test('one daemon serves a home', async () => {
  await using around = await scene()
  const second = serveHome(around.alice, { home: around.home })
  await assert.rejects(second, { code: 'NODE_DAEMON_RUNS', message: /stop it first/ })
})

test('no token and no payload reaches the log', async () => {
  const lines: string[] = []
  const sink = { hasColour: false, write: (text: string) => void lines.push(text), close: () => {} }
  const logger = createLogger({ level: 'trace', format: 'json', sink })
  const home = newHome()
  await using alice = await createAgent({ home, logger, listen: [`/memory/control-${homes}`] })
  await using _server = await serveHome(alice, { home, logger })
  await using control = await connectControl(home)
  const { token } = await control.call('invite', {})
  await using bob = await createAgent({ name: 'bob', logger })
  bob.handle('echo', (message) => message.payload)
  await bob.join(token)
  await bob.sessions.ping(alice.id)
  const secret = payload('a secret of ours')
  await control.call('request', { to: 'bob', type: 'echo', payload: secret })
  await assert.rejects(control.call('join', { token: `${token}x` }))
  const log = lines.join('')
  const key = readFileSync(join(home, 'door.key'), 'utf8')
  assert.ok(log.includes('peer-connected'))
  for (const word of [token.slice(60), key, 'a secret of ours']) assert.ok(!log.includes(word))
})

test('the commands reach the agent of a program that lets them', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-program-'))
  t.after(() => rmSync(home, { recursive: true, force: true }))
  const agent = await createAgent({ name: 'program', home, control: true })
  {
    await using control = await connectControl(home)
    assert.equal((await control.call('status', {})).name, 'program')
  }
  await agent.close()
  await assert.rejects(connectControl(home), { code: 'NODE_DAEMON_ABSENT' })
  await assert.rejects(createAgent({ control: true }), { code: 'NODE_CONFIGURATION' })
})

test('the home is read once for calls that arrive together, and again for the next', async (t) => {
  await using around = await scene()
  const { mock } = t.mock.method(coreOf(around.alice).homeWatch, 'refresh')
  // The watch also reads the home by its own timer.
  const reads = () => mock.calls.filter(({ stack }) => stack.stack?.includes('refreshHome')).length
  await Promise.all(Array.from({ length: 10 }, () => around.control.call('status', {})))
  assert.equal(reads(), 1)
  await around.control.call('status', {})
  assert.equal(reads(), 2)
})
