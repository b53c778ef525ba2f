// Pools, topics of the mesh and the list of services at the door, with limits and without.

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import type { DoorClient } from '@myelin/fixtures/agents/door-client'
import { attempt, calling, openDoorWorld } from '@myelin/fixtures/agents/door-world'
import { registerBytes, type Services } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { op, streamedFlag } from '../../../../packages/door/src/protocol/door-frame.ts'

const world = await openDoorWorld({ hasMesh: true })
after(() => world[Symbol.asyncDispose]())
const { host, alice, bob, program } = world
const forbidden = 'NODE_DOOR_FORBIDDEN'

for (const worker of [alice, bob]) {
  for (const type of ['work', 'secret', 'draw', 'paint']) registerBytes(worker, type)
  worker.mesh?.serve('pool', 'work', () => utf8Encode(worker.name))
  worker.mesh?.serve('vault', 'secret', () => {})
}
await eventually(() => host.mesh?.callable('vault').length === 2)

async function textOf(client: DoorClient): Promise<string> {
  return (await client.next())?.payload.toString() ?? ''
}

async function burst(client: DoorClient, options: object): Promise<string[]> {
  const ids = [1, 2, 3, 4]
  const given = JSON.stringify({ topic: 'pool', ...options })
  for (const id of ids) client.send({ op: op.request, id, type: 'work', options: given })
  const names: string[] = []
  for (const _ of ids) names.push(await textOf(client))
  return names.sort()
}

async function servicesOf(client: DoorClient): Promise<string[]> {
  client.send({ id: 9, ...calling('services') })
  const { agents } = JSON.parse(await textOf(client)) as Services
  return agents.map(({ name, types, topics }) => `${name}: ${types} / ${topics}`)
}

test('a request with a topic is an anycast, also as a call', async () => {
  const client = await program()
  assert.deepEqual(await burst(client, { balance: 'in-turn' }), ['alice', 'alice', 'bob', 'bob'])
  assert.equal(new Set(await burst(client, { key: 'a' })).size, 1)
  assert.equal(
    await attempt(client, calling('anycast', { topic: 'pool', type: 'work', payload: '' })),
    'ok',
  )
  const request = { op: op.request, type: 'work', peer: alice.id }
  assert.equal(await attempt(client, request, { topic: 'pool' }), 'NODE_DOOR')
  assert.equal(await attempt(client, request, { key: 'a' }), 'NODE_DOOR')
})

test('a streamed answer comes from a worker that the program may call', async () => {
  const ofBob = await program({ peers: [bob.id] })
  ofBob.send({
    op: op.request,
    id: 5,
    flags: streamedFlag,
    type: 'work',
    options: '{"topic":"pool"}',
  })
  const [part, end] = [await ofBob.next(), await ofBob.next()]
  assert.deepEqual([part?.op, part?.payload.toString(), end?.op], [op.part, 'bob', op.answer])
})

test('a program with limits calls and lists only its own peers, types and topics', async () => {
  const ofBob = await program({ peers: [bob.id] })
  assert.deepEqual(await burst(ofBob, {}), ['bob', 'bob', 'bob', 'bob'])
  assert.deepEqual(await servicesOf(ofBob), ['bob: secret,work / pool,vault'])
  assert.equal(await attempt(ofBob, { op: op.publish, type: 'pool' }, { isMesh: true }), forbidden)
  const ofWork = await program({ types: ['work', 'pool'] })
  assert.deepEqual(await servicesOf(ofWork), ['alice: work / pool', 'bob: work / pool'])
  const refused = [
    [{ op: op.request, type: 'work', flags: streamedFlag }, { topic: 'vault' }],
    [{ op: op.request, type: 'work' }, { topic: 'vault' }],
    [{ op: op.request, type: 'secret' }, { topic: 'pool' }],
    [{ op: op.subscribe, type: 'vault' }, { serves: 'work' }],
    [{ op: op.subscribe, type: 'pool' }, { serves: 'secret' }],
    [{ op: op.subscribe, type: 'vault' }, { isMesh: true }],
    [{ op: op.publish, type: 'vault' }, { isMesh: true }],
    [calling('services', { type: 'secret' }), undefined],
    [calling('anycast', { topic: 'vault', type: 'secret', payload: '' }), undefined],
  ] as const
  for (const [frame, options] of refused)
    assert.equal(await attempt(ofWork, frame, options), forbidden)
})

test('a program serves a topic until it closes the channel', async () => {
  const client = await program()
  assert.equal(await attempt(client, { op: op.listen, type: 'draw' }), 'ok')
  assert.equal(
    await attempt(client, { op: op.subscribe, id: 7, type: 'artists' }, { serves: 'draw' }),
    'ok',
  )
  await eventually(() => alice.mesh?.subscribes(host.id, 'artists'))
  const asked = alice.mesh?.anycast('artists', 'draw', utf8Encode('a cat'))
  const question = await client.next()
  client.send({ op: op.answer, id: question?.number ?? 0, payload: utf8Encode('=^.^=') })
  assert.equal(utf8Decode((await asked)?.payload as Uint8Array), '=^.^=')
  client.send({ op: op.close, id: 7 })
  await eventually(() => alice.mesh?.subscribes(host.id, 'artists') === false)
})

test('a call that a program has seen goes to no other worker, and one that none has seen does', async () => {
  const client = await program()
  const runs: unknown[] = []
  await alice.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  using _ofBob = bob.mesh?.serve('painters', 'paint', () => void runs.push('bob'))
  assert.equal(await attempt(client, { op: op.listen, type: 'paint' }), 'ok')
  assert.equal(
    await attempt(client, { op: op.subscribe, type: 'painters' }, { serves: 'paint' }),
    'ok',
  )
  await eventually(() => alice.mesh?.callable('painters').length === 2)
  let isHostFirst = true
  const isFor = (agent: string) => agent === host.id || !isHostFirst
  const asked = alice.mesh?.anycast('painters', 'paint', utf8Encode('a'), { isFor })
  assert.equal((await client.next())?.op, op.request)
  isHostFirst = false
  // A frame of an unknown operation ends the connection.
  client.send({ op: 200 })
  await assert.rejects(asked as Promise<unknown>, { code: 'FABRIC_NO_HANDLER' })
  assert.deepEqual(runs, [])

  const ofBob = await program({ peers: [bob.id] })
  assert.equal(await attempt(ofBob, { op: op.listen, type: 'paint' }), 'ok')
  assert.equal(
    await attempt(ofBob, { op: op.subscribe, type: 'murals' }, { serves: 'paint' }),
    'ok',
  )
  using _murals = bob.mesh?.subscribe('murals', () => {})
  await eventually(() => alice.mesh?.callable('murals').length === 2)
  const calls = [1, 2].map(() => alice.mesh?.anycast('murals', 'paint', utf8Encode('b')))
  await Promise.all(calls)
  assert.deepEqual(runs, ['bob', 'bob'])
})

test('a program publishes to the mesh, and hears there only its own peers', async () => {
  const client = await program()
  const publication = { op: op.publish, type: 'news', payload: utf8Encode('hello') }
  assert.equal(await attempt(client, publication, { isMesh: true }), 'FABRIC_NO_SUBSCRIBER')
  assert.equal(await attempt(client, publication, { isMesh: true, ifUnheard: 'ignore' }), 'ok')
  const heard: unknown[] = []
  alice.mesh?.subscribe('news', ({ payload }) => heard.push(utf8Decode(payload)))
  await eventually(() => host.mesh?.subscribes(alice.id, 'news'))
  assert.equal(await attempt(client, publication, { isMesh: true }), 'ok')
  await eventually(() => heard.includes('hello'))

  const ofBob = await program({ peers: [bob.id] })
  for (const one of [client, ofBob])
    assert.equal(await attempt(one, { op: op.subscribe, type: 'sport' }, { isMesh: true }), 'ok')
  for (const author of [alice, bob]) {
    await eventually(() => author.mesh?.subscribes(host.id, 'sport'))
    await author.mesh?.publish('sport', utf8Encode(author.name))
    assert.equal(await textOf(client), author.name)
  }
  assert.equal(await textOf(ofBob), 'bob')
})
