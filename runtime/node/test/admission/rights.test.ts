// Names, loans and networks: what an agent takes a peer for, and what others can give it (docs/guides/access/permissions.md).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { addressOf, CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { issueAccessToken, lendAccessToken, type Policy } from '@myelin/guard'
import { AgentKeys, type CapabilityName, capabilityBits, saveAgentKeys } from '@myelin/identity'
import { createAgent, localControl } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'

const forward = { layer: 0, values: Float32Array.of(1) }
const hourMs = 3_600_000

test('what is sent to an id reaches that agent, whoever else calls itself by the id', async () => {
  verifies('R003')
  await using alice = await createAgent({ name: 'alice', listen: ['/memory/names-alice'] })
  await using bob = await createAgent({ name: 'bob' })
  await using mallory = await createAgent({ name: bob.id })
  const heard: string[] = []
  for (const agent of [bob, mallory]) {
    agent.handle<Uint8Array>('data', ({ payload }) => {
      heard.push(`${agent === bob ? 'bob' : 'mallory'}: ${utf8Decode(payload)}`)
    })
    await agent.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  }
  await using control = localControl({ agent: alice, clock: systemClock })
  const payload = utf8Encode('for bob')
  await control.call('send', { to: bob.id, type: 'data', payload })
  assert.deepEqual(heard, ['bob: for bob'])
})

test('a name that two agents claim is asked back, and the one that we gave wins', async () => {
  await using alice = await createAgent({ name: 'alice', listen: ['/memory/names-twins'] })
  await using first = await createAgent({ name: 'bob' })
  await using second = await createAgent({ name: 'bob' })
  for (const agent of [first, second])
    await agent.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  await eventually(() => alice.peers().length >= 2)
  await using control = localControl({ agent: alice, clock: systemClock })
  const question = { code: 'NODE_PEER', message: /2 trusted agents are called "bob"/ }
  await assert.rejects(control.call('trust-remove', { agent: 'bob' }), question)
  await assert.rejects(control.call('judge', { agent: 'bob', type: 'data' }), question)
  await control.call('trust-add', { agent: second.id, name: 'bob' })
  assert.equal((await control.call('ping', { to: 'bob' })).agent, second.id)
})

test('a lender lends no more than its certificate allows, and nothing once that is revoked', async () => {
  verifies('R070')
  await using swarm = await CertifiedSwarm.open()
  const capabilities = Object.keys(capabilityBits) as CapabilityName[]
  const policy: Policy = { owner: { sends: ['*'], receives: ['*'], capabilities, lends: true } }
  const server = await swarm.agent('server', { policy })
  const lender = await swarm.agent('lender', { capabilities: capabilityBits.backpropagation })
  server.agent.handle('forward-data', () => undefined)
  server.agent.handle('echo', ({ payload }) => payload)
  const lent = { agent: lender.agent.id, roles: ['owner'], source: 'manual', addedMs: 1 } as const
  await server.agent.trust.add(lent)
  await lender.agent.connect(addressOf(server))
  await using holder = await createAgent({ trust: [{ agent: server.agent.id }] })
  const notBeforeMs = Date.now()
  const token = await issueAccessToken(lender.keys, {
    holder: holder.id,
    roles: ['owner'],
    notBeforeMs,
    expiresMs: notBeforeMs + hourMs,
  })
  await holder.connect(addressOf(server), { token })
  const ask = (type: string, payload: unknown) => holder.request(server.agent.id, type, payload)
  await ask('echo', utf8Encode('x'))
  await assert.rejects(ask('forward-data', forward), { code: 'FABRIC_INCAPABLE' })
  await swarm.revoke(lender, server.agent.security.certificates.verifier as never)
  await assert.rejects(holder.connect(server.agent.id).then(() => ask('echo', utf8Encode('x'))))
  await assert.rejects(holder.connect(server.agent.id), { code: 'SESSION_NOT_TRUSTED' })
})

test('a removal ends what the agent was lent and what it has lent on, for good', async () => {
  verifies('R070')
  const keys = AgentKeys.generate(systemRandom)
  const store = memoryStore()
  await saveAgentKeys(keys, { store, random: systemRandom })
  await using server = await createAgent({ name: 'server', listen: ['/memory/loans-server'] })
  server.handle('data', () => undefined)
  const trust = [{ agent: server.id }]
  await using alice = await createAgent({ store, trust })
  await using bob = await createAgent({ trust })
  const notBeforeMs = Date.now()
  const times = { notBeforeMs, expiresMs: notBeforeMs + hourMs }
  const terms = { holder: alice.id, roles: ['member'], ...times }
  const forAlice = await server.security.lend(terms)
  const forBob = await lendAccessToken(forAlice, keys, { holder: bob.id, ...times })
  const address = server.addresses[0] as string
  await alice.connect(address, { token: forAlice })
  await bob.connect(address, { token: forBob })
  await bob.request(server.id, 'data', utf8Encode('x'))
  await server.trust.remove(alice.id)
  for (const agent of [alice, bob]) {
    await eventually(() => agent.peers().length === 0)
    await assert.rejects(agent.connect(server.id), { code: 'SESSION_NOT_TRUSTED' })
  }
  // Trusted again, she has what she is trusted with.
  const entry = { agent: alice.id, roles: ['observer'], source: 'manual', addedMs: 1 } as const
  await server.trust.add(entry)
  await alice.connect(server.id)
  await assert.rejects(alice.request(server.id, 'data', utf8Encode('x')), {
    code: 'FABRIC_FORBIDDEN',
  })
})
