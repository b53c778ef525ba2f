import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reply } from '@myelin/fabric'
import { attempt, calling, listening, openDoorWorld } from '@myelin/fixtures/agents/door-world'
import { registerBytes } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { encodeFrame, op } from '../../../../packages/door/src/protocol/door-frame.ts'
import { doorLimitsMax } from '../../../../packages/door/src/protocol/limits.ts'

const forbidden = 'NODE_DOOR_FORBIDDEN'
const bytes = (text: string) => Buffer.from(text)
const stored = { receipt: 'stored' } as const

for (const [name, opening] of [
  ['the inbox', { op: op.inbox, options: '{"types":["data"]}' }],
  ['a handler', { op: op.listen, type: 'data' }],
] as const)
  test(`${name} of a limited program passes over the mail of other peers, which keeps its order`, async () => {
    await using world = await openDoorWorld({ hasHome: true })
    const { host, alice, bob } = world
    // More than a reader passes over at once, and than may wait for another attempt.
    const texts = Array.from({ length: 1100 }, (_, index) => `bob ${index}`)
    await Promise.all(texts.map((text) => bob.send(host.id, 'data', bytes(text), stored)))
    await alice.send(host.id, 'data', bytes('alice'), stored)
    const program = await world.program({ peers: [alice.id] })
    assert.equal(await attempt(program, opening), 'ok')
    const mail = await program.next()
    assert.deepEqual([mail?.peer, `${mail?.payload}`], [alice.id, 'alice'])
    using reader = host.mail.inbox()
    for (const text of texts) {
      const left = await reader.next({ timeoutMs: 0 })
      assert.deepEqual([`${Buffer.from(left?.payload as Uint8Array)}`, left?.attempts], [text, 0])
      void left?.ack()
    }
  })

test('an inbox without credit leaves the mail to other readers', async () => {
  await using world = await openDoorWorld()
  const { host, alice } = world
  await alice.send(host.id, 'data', bytes('one'), stored)
  assert.equal(await attempt(await world.program(), { op: op.inbox }, { credit: 0 }), 'ok')
  using reader = host.mail.inbox()
  assert.equal((await reader.next({ timeoutMs: 0 }))?.from, alice.id)
})

test('a limited program publishes only its types, and only to its peers', async () => {
  await using world = await openDoorWorld()
  const { alice, bob } = world
  const heard: string[] = []
  for (const peer of [alice, bob])
    await peer.topics.subscribe('news', () => void heard.push(peer.name)).ready
  const program = await world.program({ types: ['news'], peers: [alice.id] })
  const publication = { op: op.publish, type: 'news', payload: bytes('1') }
  assert.equal(await attempt(program, publication, { type: 'json' }), forbidden)
  program.send({ ...publication, id: 2 })
  assert.deepEqual(JSON.parse(`${(await program.next())?.payload}`), { delivered: 1, failed: [] })
  await eventually(() => heard.length > 0)
  assert.deepEqual(heard, ['alice'])
})

test('a limited program hears only its types, and only of its peers', async () => {
  await using world = await openDoorWorld()
  const { host, alice, bob } = world
  const program = await world.program({ types: ['news'], peers: [alice.id] })
  assert.equal(await attempt(program, { op: op.subscribe, type: 'news' }), 'ok')
  await bob.topics.publish('news', bytes('of bob'))
  await bob.sessions.ping(host.id)
  await alice.topics.publish('news', 'another type', { type: 'json' })
  await alice.topics.publish('news', bytes('of alice'))
  assert.equal(`${(await program.next())?.payload}`, 'of alice')
})

test('answers of other types cross the door in neither direction', async () => {
  await using world = await openDoorWorld()
  const { host, alice } = world
  const program = await world.program({ types: ['task'] })
  registerBytes(alice, 'task')
  assert.equal(await attempt(program, { op: op.listen, type: 'task' }), 'ok')
  const asked = alice.request(host.id, 'task', bytes(''))
  const id = (await program.next())?.number ?? 0
  program.send({ op: op.answer, id, type: 'json', payload: bytes('1') })
  await assert.rejects(asked, { code: 'FABRIC_HANDLER_FAILED' })
  const request = { op: op.request, peer: alice.id, type: 'task' }
  alice.handle<Uint8Array>('task', ({ payload }) =>
    payload.length > 0 ? reply('json', 1) : undefined,
  )
  assert.equal(await attempt(program, { ...request, payload: bytes('1') }), forbidden)
  assert.equal(await attempt(program, request), 'ok', 'a confirmation has no type')
})

test('a refused operation changes nothing at the agent, and tells nothing about others', async () => {
  await using world = await openDoorWorld()
  const { host, alice, bob } = world
  const program = await world.program({ types: ['data'], peers: [alice.id] })
  program.send({ op: op.message, peer: alice.id, type: 'made-up' })
  assert.equal(await program.outcome(), forbidden)
  assert.equal(host.types.get('made-up'), undefined)
  const reasons = new Set<string>()
  for (const peer of ['bob', 'nobody', `/memory/elsewhere/p2p/${bob.id}`]) {
    program.send({ op: op.message, id: 2, peer, type: 'data' })
    reasons.add(`${(await program.next())?.payload}`)
  }
  assert.equal(reasons.size, 1)
  assert.ok(!host.sessions.known(bob.id)?.addresses.includes('/memory/elsewhere'))
})

test('a further hello ends the channels and streams that it does not allow', async () => {
  await using world = await openDoorWorld()
  const { host, alice, bob } = world
  const program = await world.program()
  bob.handleStream('data', () => {})
  const { id: group } = await host.groups.create('team')
  for (const opening of [
    { op: op.listen, id: 2, type: 'other' },
    { op: op.accept, id: 3, type: 'other' },
    { op: op.subscribe, id: 4, type: 'news/*' },
    { op: op.inbox, id: 5 },
    { op: op.stream, id: 6, peer: bob.id, type: 'data' },
    { op: op.hear, id: 7, peer: group },
    { op: op.listen, id: 8, type: 'data', options: '{"credit":0}' },
  ])
    assert.equal(await attempt(program, opening), 'ok')
  // It waits for credit.
  await bob.send(host.id, 'data', bytes('early'))
  await bob.sessions.ping(host.id)
  const limits = JSON.stringify({ version: 1, types: ['data'], peers: [alice.id] })
  program.send({ op: op.hello, id: 9, options: limits })
  const ended: number[] = []
  for (let next = await program.next(); next?.op === op.fail; next = await program.next())
    ended.push(next.id)
  assert.deepEqual(ended, [2, 3, 4, 5, 6, 7])
  program.send({ op: op.credit, id: 8, number: 1000 })
  await assert.rejects(bob.request(host.id, 'data', bytes('late')), { code: 'FABRIC_NO_HANDLER' })
  await alice.send(host.id, 'data', bytes('of alice'))
  assert.equal(`${(await program.next())?.payload}`, 'of alice')
})

test('a further hello loses no message, gives no right back, and cannot be repeated for ever', async () => {
  await using world = await openDoorWorld()
  const { alice, bob } = world
  const program = await world.program({ peers: [alice.id] })
  const arrived = new Promise((resolve) => alice.handle('data', resolve))
  const hello = (limits: object) =>
    encodeFrame({ op: op.hello, id: 2, options: JSON.stringify({ version: 1, ...limits }) })
  const message = encodeFrame({ op: op.message, peer: alice.id, type: 'data' })
  program.write(Buffer.concat([message, hello({ peers: [alice.id, bob.id] })]))
  assert.equal(await program.outcome(), 'ok')
  await arrived
  assert.equal(await attempt(program, { op: op.message, peer: bob.id, type: 'data' }), forbidden)
  for (let count = 0; count <= doorLimitsMax; count += 1) {
    program.write(hello({ types: ['*'] }))
    assert.equal(await program.outcome(), count < doorLimitsMax ? 'ok' : 'NODE_DOOR')
  }
})

test('a program at a shared agent cannot join its way to more trust', async () => {
  await using world = await openDoorWorld()
  const { host, alice, bob } = world
  const program = await world.program()
  await host.trust.remove(bob.id)
  assert.equal(await attempt(program, calling('join', { token: await bob.invite() })), 'NODE_JOIN')
  assert.equal(host.trust.get(bob.id), undefined)
  await host.trust.add({ agent: alice.id, roles: ['observer'], source: 'manual', addedMs: 1 })
  for (const wish of [{}, { roles: ['member'] }]) {
    await attempt(program, calling('join', { token: await alice.invite(), ...wish }))
    assert.deepEqual(host.trust.get(alice.id)?.roles, ['observer'])
  }
  await using carol = await listening('carol')
  const token = await carol.invite()
  assert.equal(await attempt(program, calling('join', { token, roles: ['guest'] })), forbidden)
  assert.equal(await attempt(program, calling('join', { token, roles: ['coordinator'] })), 'ok')
  assert.deepEqual(host.trust.get(carol.id)?.roles, ['coordinator'])
})

test('a peer that takes the name of another has no name at the door', async () => {
  await using world = await openDoorWorld()
  const { host, alice, bob } = world
  await host.trust.add({
    agent: bob.id,
    name: 'bob',
    roles: ['member'],
    source: 'manual',
    addedMs: 1,
  })
  await using other = await listening('bob')
  await other.join(await host.invite({ roles: ['member'] }), { roles: ['member'] })
  const program = await world.program()
  program.send({ ...calling('peers'), id: 2 })
  const { peers } = JSON.parse(`${(await program.next())?.payload}`)
  const shown = (id: string) => {
    const { name, isNameGiven } = peers.find(({ agent }: { agent: string }) => agent === id)
    return [name, isNameGiven]
  }
  assert.deepEqual(shown(bob.id), ['bob', true])
  assert.deepEqual(shown(other.id), ['', false])
  assert.deepEqual(shown(alice.id), ['alice', false])
})

test('a stream under a number that is in use fails, and the agent goes on', async () => {
  await using world = await openDoorWorld()
  const { alice } = world
  alice.handleStream('data', () => {})
  const program = await world.program()
  const stream = { op: op.stream, id: 2, peer: alice.id, type: 'data' }
  assert.equal(await attempt(program, stream), 'ok')
  assert.equal(await attempt(program, stream), 'NODE_DOOR')
  assert.equal(await attempt(program, { ...stream, id: 0 }), 'NODE_DOOR')
})

test('names that are not UTF-8 and JSON that is too deep fail one operation', async () => {
  await using world = await openDoorWorld()
  const program = await world.program()
  const frame = encodeFrame({ op: op.request, peer: 'x'.repeat(60_000), type: 'data' })
  program.write(frame.fill(0xff, 20, 60_020))
  assert.notEqual(await program.outcome(), 'ok')
  const payload = bytes(`${'{"a":'.repeat(1000)}1${'}'.repeat(1000)}`)
  assert.equal(await attempt(program, { op: op.call, type: 'status', payload }), 'NODE_DOOR')
  assert.equal(await attempt(program, calling('status')), 'ok')
})
