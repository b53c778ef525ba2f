// Agents in a mesh: they find all others by way of one, and notice who comes and goes. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bootMember, knows, meshOf, patienceMs } from '@myelin/fixtures/agents/mesh-scene'
import { createAgent, type NodeAgent } from '@myelin/node'
import { openView } from '@myelin/overlay'
import { Simulation, verifies } from '@myelin/testkit'

verifies('R046', 'R083', 'R130')

const statesOf = (agent: NodeAgent | undefined) =>
  Object.fromEntries((agent?.mesh?.members() ?? []).map(({ name, state }) => [name, state]))

test('who knows one member soon knows all, and tells it with its signature', async () => {
  const simulation = new Simulation({ seed: 1 })
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem', 'dia', 'eva'])
  const [ann, ben] = agents as [NodeAgent, NodeAgent]
  const signed = await simulation.complete(
    ann.mesh?.view() ?? assert.fail(),
    patienceMs,
    'the view',
  )
  const view = openView(signed)
  assert.ok(view.ok)
  assert.equal(view.value.viewer, ann.id)
  assert.deepEqual(
    new Set(view.value.members.map(({ agent }) => agent)),
    new Set(agents.map(({ id }) => id)),
  )
  signed[50] = (signed[50] ?? 0) ^ 1
  assert.deepEqual(openView(signed), { ok: false, fault: 'view_signature' })
  assert.equal(ben.mesh?.member(ann.id)?.state, 'alive')
  for (const agent of agents) void agent.close()
  await simulation.advance(20_000)
})

test('a member is found by its name where one alone has it, and can be waited for', async () => {
  const simulation = new Simulation({ seed: 5 })
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem'])
  const [ann, ben] = agents as [NodeAgent, NodeAgent]
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, patienceMs, 'it')
  const reviewer = ann.network.discovery.whenPeer('reviewer')
  const late = await bootMember(simulation, 'reviewer')
  late.handle('echo', ({ payload }) => payload)
  const entry = { roles: ['member'], source: 'manual', addedMs: 0 } as const
  for (const { id, trust } of agents) {
    await complete(trust.add({ ...entry, agent: late.id }))
    await complete(late.trust.add({ ...entry, agent: id }))
  }
  late.mesh?.join(ben.addresses)
  assert.equal(await complete(reviewer), late.id)
  assert.equal(await complete(ann.network.discovery.whenPeer(late.id)), late.id)
  const answer = await complete(ann.request('reviewer', 'echo', new Uint8Array([7])))
  assert.equal(answer.from, late.id)
  const stop = new AbortController()
  const nobody = ann.network.discovery.whenPeer('nobody', { signal: stop.signal })
  stop.abort(new Error('enough'))
  await assert.rejects(nobody, /enough/)
  for (const agent of [...agents, late]) void agent.close()
  await simulation.advance(20_000)
})

test('a name means a member that we have no session with, unless another claims or was given it', async () => {
  await using agent = await createAgent()
  const ids: string[] = []
  for (let i = 0; i < 3; i += 1) {
    await using other = await createAgent()
    ids.push(other.id)
  }
  const names = ['reviewer', 'writer', 'writer']
  const members = ids.map((id, i) => ({ agent: id, name: names[i], state: 'alive' }))
  const mesh = { members: () => members, [Symbol.asyncDispose]: async () => {} }
  Object.defineProperty(agent, 'runningMesh', { value: mesh })
  assert.equal(agent.sessions.resolve('reviewer'), ids[0])
  assert.throws(() => agent.sessions.resolve('writer'), /several peers have this name/)
  assert.equal(agent.sessions.resolve(ids[1] ?? ''), ids[1])
  const [, , given] = members
  Object.assign(given ?? {}, { name: 'bob' })
  await agent.trust.add({
    agent: (ids[0] ?? '') as typeof agent.id,
    name: 'bob',
    roles: ['member'],
    source: 'manual',
    addedMs: 0,
  })
  assert.equal(agent.sessions.resolve('bob'), ids[0])
})

test('one that crashes is noticed, and is a member again when it is back at another address', async () => {
  const simulation = new Simulation({ seed: 2 })
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem'])
  const [ann, ben] = agents as [NodeAgent, NodeAgent]
  const told: string[] = []
  ann.mesh?.watch(({ kind, member }) => told.push(`${kind} ${member.name}`))
  simulation.host('cem').crash()
  const areSure = () => [ann, ben].every((agent) => statesOf(agent).cem === 'failed')
  assert.ok(await simulation.until(areSure, 40_000))
  const cem = await bootMember(simulation, 'cem', 2)
  assert.ok(await simulation.until(() => [ann, ben, cem].every((agent) => knows(agent, 2)), 40_000))
  await simulation.complete(ben.close(), patienceMs, 'the end')
  assert.ok(await simulation.until(() => statesOf(ann).ben === 'left', 5_000))
  assert.deepEqual(told, ['suspected cem', 'failed cem', 'joined cem', 'left ben'])
})

test('who is trusted no more is no member any more', async () => {
  const simulation = new Simulation({ seed: 3 })
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem'])
  const [ann, , cem] = agents as [NodeAgent, NodeAgent, NodeAgent]
  await simulation.complete(ann.trust.remove(cem.id), patienceMs, 'the end of trust')
  await simulation.advance(40_000)
  assert.deepEqual(statesOf(ann), { ben: 'alive' })
})

test('an agent without a mesh does not mind one that has', async () => {
  const simulation = new Simulation({ seed: 4 })
  const [ann] = (await meshOf(simulation, ['ann'])) as [NodeAgent]
  const { clock, random, store, transports } = simulation.host('plain').ports
  const plain = await simulation.complete(
    createAgent({ name: 'plain', clock, random, store, transports }),
    patienceMs,
    'the boot',
  )
  assert.equal(plain.mesh, undefined)
  const joined = ann
    .invite({ roles: ['member'] })
    .then((token) => plain.join(token, { roles: ['member'] }))
  await simulation.complete(joined, patienceMs, 'the join')
  await simulation.advance(60_000)
  assert.deepEqual(ann.mesh?.members(), [])
  assert.equal(ann.peers().length, 1)
  assert.equal(plain.security.log.counts['type-unknown'], 1)
})

test('a member that we do not trust is known by way of others, and so is its record', async () => {
  const simulation = new Simulation({ seed: 5 })
  const [ann, ben] = (await meshOf(simulation, ['ann', 'ben'])) as [NodeAgent, NodeAgent]
  const dia = await bootMember(simulation, 'dia')
  const joined = ann
    .invite({ roles: ['member'] })
    .then((token) => dia.join(token, { roles: ['member'] }))
  await simulation.complete(joined, patienceMs, 'the join')
  assert.ok(await simulation.until(() => knows(ben, 2) && knows(dia, 2), 10_000))
  assert.equal(ben.sessions.known(dia.id)?.record, undefined)
  const record = ben.mesh?.record(dia.id) ?? assert.fail()
  const { encoded } = (await simulation.complete(record, patienceMs, 'the record')) ?? assert.fail()
  assert.deepEqual(encoded, dia.security.record().encoded)
  await simulation.advance(60_000)
  assert.deepEqual(statesOf(ben), { ann: 'alive', dia: 'alive' })
  assert.equal(dia.security.log.counts['peer-not-trusted'], undefined)
})

test('a member gone bad is refused by name, then not heard, and the others stay together', async () => {
  const simulation = new Simulation({ seed: 6 })
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem', 'eve'])
  const [ann, ben, cem, eve] = agents as [NodeAgent, NodeAgent, NodeAgent, NodeAgent]
  const heard: unknown[] = []
  ann.handle('data', ({ from }) => heard.push(from))
  const junk = Array.from({ length: 200 }, (_, i) => new Uint8Array(100).fill(i))
  const attack = ['mesh-members', 'mesh-gossip'].map((type) => eve.sendMany(ann.id, type, junk))
  await simulation.complete(Promise.all(attack), patienceMs, 'the attack')
  await simulation.advance(5_000)
  const { 'membership-invalid': claims = 0, 'gossip-invalid': messages = 0 } =
    ann.security.log.counts
  assert.ok(claims >= 11 && claims < 20, `${claims} faults of membership`)
  assert.ok(messages >= 3 && messages < 20, `${messages} faults of gossip`)
  const told = ben.mesh?.broadcast('data', new Uint8Array(1)) ?? assert.fail()
  await simulation.complete(told, patienceMs, 'the message')
  await simulation.advance(60_000)
  assert.deepEqual(heard, [ben.id])
  assert.deepEqual(
    [statesOf(ann).ben, statesOf(ann).cem, statesOf(cem).ann],
    Array(3).fill('alive'),
  )
})

test('whom our rules keep from the mesh is not told of it, and nobody takes us for an attacker', {
  tags: ['slow'],
}, async () => {
  const simulation = new Simulation({ seed: 8 })
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem'])
  const [ann, ben] = agents as [NodeAgent, NodeAgent]
  const relay = { agent: ben.id, roles: ['relay'], source: 'manual', addedMs: 0 } as const
  await simulation.complete(ann.trust.add(relay), patienceMs, 'the change')
  await simulation.advance(300_000)
  const refusals = ann.security.log.counts
  assert.ok((refusals['send-forbidden'] ?? 0) < 10)
  assert.ok((refusals['message-forbidden'] ?? 0) < 50, `${refusals['message-forbidden']} refusals`)
  assert.equal(ann.security.access.guard.restraints.get(ben.id), undefined)
  assert.deepEqual(statesOf(ben), { ann: 'alive', cem: 'alive' })
})
