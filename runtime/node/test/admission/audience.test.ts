// What an agent tells without being asked reaches only the peers whose rights cover it, at that moment.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { names, patienceMs, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import { defaultPolicy, type RoleRules } from '@myelin/guard'
import { type CreateAgentOptions, coreOf, createAgent, type NodeAgent } from '@myelin/node'
import { eventually, Simulation } from '@myelin/testkit'
import { udp } from '@myelin/transport'

const slow = { tags: ['slow'] }
const byte = Uint8Array.of(1)
let doors = 0

/** Gives the role `peer` other rules, as a new policy file does. Sessions stay open. */
function allow({ security }: NodeAgent, peer: RoleRules): void {
  const { guard } = security.access
  guard.replaceRules({ ...guard.rules, policy: { ...defaultPolicy, peer } })
}

async function pair(t: TestContext, peer: RoleRules, options: CreateAgentOptions = {}) {
  doors += 1
  const further = options.listen ?? []
  const policy = { ...defaultPolicy, peer }
  const listen = [`/memory/audience-${doors}`, ...further]
  const ann = await createAgent({ ...options, name: 'ann', policy, listen })
  const ben = await createAgent({ ...options, name: 'ben' })
  t.after(() => Promise.all([ann, ben].map((agent) => agent.close({ drainMs: 0 }))))
  await ben.join(await ann.invite({ roles: ['peer'] }), { roles: ['member'] })
  await eventually(() => ann.peers().length === 1)
  return { ann, ben }
}

test('a peer learns only the subscriptions under which it may publish, as its rights change', async (t) => {
  const sender = { sends: ['data'], receives: [] }
  const { ann, ben } = await pair(t, { ...sender, resources: ['topic/news/sport*'] })
  const patterns = ['news/*', 'news/sport', 'plans/*', 'merger']
  const subscriptions = patterns.map((pattern) => ann.topics.subscribe(pattern, () => {}))
  const known = async () => {
    await ann.sessions.ping(ben.id)
    const topics = ['news/art', 'plans/a', 'merger', 'late']
    const tries = topics.map((topic) => ben.topics.publish(topic, byte, { ifUnheard: 'ignore' }))
    const outcomes = await Promise.all(tries)
    return topics.filter((_, at) => outcomes[at]?.delivered === 1)
  }
  await Promise.all(subscriptions.map(({ ready }) => ready))
  assert.deepEqual(await known(), ['news/art'])
  await ann.topics.subscribe('late', () => {}).ready
  assert.deepEqual(await known(), ['news/art'])
  allow(ann, sender)
  assert.deepEqual(await known(), ['news/art', 'plans/a', 'merger', 'late'])
  allow(ann, { sends: ['relay-*'], receives: ['*'] })
  assert.deepEqual(await known(), [])
  subscriptions[3]?.[Symbol.dispose]()
  await ann.topics.subscribe('other', () => {}).ready
  allow(ann, sender)
  assert.deepEqual(await known(), ['news/art', 'plans/a', 'late'])
})

test('an access token lets its holder publish at once, under the lent topics', async (t) => {
  const { ann, ben } = await pair(t, { sends: [], receives: [] })
  const subscriptions = ['news/*', 'plans/*'].map((one) => ann.topics.subscribe(one, () => {}))
  await Promise.all(subscriptions.map(({ ready }) => ready))
  const notBeforeMs = Date.now()
  const terms = { holder: ben.id, audience: ann.id, roles: ['member'], resource: 'topic/news' }
  const token = await ann.security.lend({ ...terms, notBeforeMs, expiresMs: notBeforeMs + 600_000 })
  await ben.security.show(ann.id, token)
  assert.equal((await ben.topics.publish('news/art', byte)).delivered, 1)
  await assert.rejects(ben.topics.publish('plans/a', byte), { code: 'FABRIC_NO_SUBSCRIBER' })
})

test('a new policy applies to open datagram channels and multicast groups', slow, async (t) => {
  const datagramTransport = udp({ multicast: { interface: '127.0.0.1', ttl: 0 } })
  const both = { sends: ['data'], receives: ['data'] }
  const options = { datagramTransport, listen: ['/ip4/127.0.0.1/udp/0'] }
  const { ann, ben } = await pair(t, both, options)
  ben.udp.handle('data', () => {})
  using channel = await ann.udp.open(ben.id)
  using group = await ann.udp.createGroup({ name: 'all', address: '/ip4/239.77.3.9/udp/0' })
  for (const rules of [
    { ...both, sends: [] },
    { ...both, receives: [] },
  ]) {
    allow(ann, both)
    using member = await ben.udp.joinGroup(ann.id, 'all')
    const { generation } = group
    allow(ann, rules)
    assert.deepEqual([group.members, group.generation], [[], generation + 1])
    await eventually(() => !member.isOpen)
  }
  assert.throws(() => channel.send(byte), { code: 'FABRIC_FORBIDDEN' })
})

test('mail leaves only for a peer that may receive its type, with or without a session', async (t) => {
  const { ann, ben } = await pair(t, { sends: [], receives: ['echo'] })
  const mail = (type: string) => ann.mail.send(ben.id, type, byte, { receipt: 'none' })
  await assert.rejects(mail('data'), { code: 'FABRIC_FORBIDDEN' })
  await ben.close()
  await eventually(() => ann.peers().length === 0)
  await assert.rejects(mail('data'), { code: 'FABRIC_FORBIDDEN' })
  await mail('echo')
})

test('the topology is told only to a peer that may receive it', async (t) => {
  const { ann, ben } = await pair(t, { sends: ['*'], receives: [] }, { mesh: { isOn: true } })
  const ask = () => ben.request(ann.id, 'mesh-links', { agents: [] })
  await assert.rejects(ask(), /do not let you receive/)
  allow(ann, { sends: ['*'], receives: ['mesh-*'] })
  assert.deepEqual((await ask()).payload, { agents: [ben.id] })
})

test('agents that were introduced lose a role when their introducer does', slow, async (t) => {
  const agents = await Promise.all(
    ['host', 'ann', 'ben'].map((name) => createAgent({ name, listen: [`/memory/swarm-${name}`] })),
  )
  t.after(() => Promise.all(agents.map((agent) => agent.close({ drainMs: 0 }))))
  const [host, ann, ben] = agents as [NodeAgent, NodeAgent, NodeAgent]
  for (const agent of [ann, ben])
    await agent.join(await host.invite({ isSwarm: true, roles: ['member'] }), { roles: ['member'] })
  await eventually(() => ann.trust.get(ben.id) !== undefined)
  const verdict = () => coreOf(ann).security.access.judge.gateOf(ben.id)?.incoming('data', 1)
  assert.equal(verdict(), 'allowed')
  await ann.trust.add({ agent: host.id, roles: ['observer'], source: 'manual', addedMs: 0 })
  assert.equal(verdict(), 'forbidden')
})

/** A mesh in which ann and fay are members, and the four others have the role `peer` at every agent. */
async function meshWith(peer: RoleRules) {
  const simulation = new Simulation({ seed: 3 })
  const policy = { ...defaultPolicy, peer }
  const agents = [...(await privateSwarm(simulation, { options: () => ({ policy }) })).values()]
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, patienceMs, 'it')
  const got: string[] = []
  for (const agent of agents) {
    for (const { id } of agents.slice(1, -1).filter((other) => other !== agent))
      await complete(agent.trust.add({ agent: id, roles: ['peer'], source: 'manual', addedMs: 0 }))
    agent.handle('json', ({ kind }) => got.push(`${kind} at ${agent.name}`))
    for (const topic of ['news', 'plans'])
      agent.mesh?.subscribe(topic, () => void got.push(`${topic} at ${agent.name}`))
  }
  const wait = () => simulation.until(() => false, 5_000)
  await wait()
  const reach = async (work: Promise<unknown> | undefined) => {
    await complete(work ?? Promise.resolve())
    await wait()
    return got.splice(0).toSorted()
  }
  return { agents, mesh: (agents[0] as NodeAgent).mesh, reach }
}

test('members pass a message to many only to those that may receive its type', slow, async () => {
  const { agents, mesh, reach } = await meshWith({ sends: ['mesh-*'], receives: ['mesh-*'] })
  assert.deepEqual(await reach(mesh?.broadcast('json', 1)), ['message at fay'])
  assert.deepEqual(await reach(mesh?.publish('news', 1, 'json')), ['news at fay'])
  for (const agent of agents) allow(agent, { sends: ['mesh-*'], receives: ['mesh-*', 'json'] })
  const everywhere = names.slice(1).map((name) => `message at ${name}`)
  assert.deepEqual(await reach(mesh?.broadcast('json', 1)), everywhere)
})

test('a member that announces a topic beyond its resources gets nothing of it', slow, async () => {
  const rules = { sends: ['mesh-*'], receives: ['*'], resources: ['topic/news'] }
  const { mesh, reach } = await meshWith(rules)
  assert.equal((await reach(mesh?.publish('news', 1, 'json'))).length, 5)
  assert.deepEqual(await reach(mesh?.publish('plans', 1, 'json')), ['plans at fay'])
  for (let turn = 0; turn < 3; turn += 1) {
    const asked = mesh?.anycast('plans', 'json', 1, { balance: 'in-turn' })
    assert.deepEqual(await reach(asked), ['request at fay'])
  }
})
