// A mesh: who shares its key gets in, finds the others, and is out when the trust ends.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { SecurityLog } from '@myelin/guard'
import { type AgentId, AgentKeys, createPeerRecord, MeshKey, TrustStore } from '@myelin/identity'
import {
  type CreateAgentOptions,
  coreOf,
  createAgent,
  localControl,
  type NodeAgent,
  parseMeshKey,
} from '@myelin/node'
import type { DiscoveryEvent } from '@myelin/overlay'
import { VirtualClock, verifies } from '@myelin/testkit'
import { MeshTrust } from '../../../../packages/admission/src/mesh-trust.ts'

const key = MeshKey.generate(systemRandom).toText()

/** Knows `others` from the start, and trusts nobody for it. */
function member(name: string, others: readonly NodeAgent[] = [], more: CreateAgentOptions = {}) {
  return createAgent({
    name,
    listen: [`/memory/mesh-${name}`],
    mesh: { isOn: true, key, ...more.mesh },
    discovery: {
      use: ['bootstrap', 'gossip'],
      bootstrap: others.flatMap(({ addresses }) => addresses),
    },
    ...('store' in more ? { store: more.store } : {}),
  })
}

/** Resolves at the first event of that kind about the agent, past or to come. */
function told(agent: NodeAgent, kind: DiscoveryEvent['kind'], about: NodeAgent): Promise<void> {
  if (kind === 'joined' && agent.network.discovery.get(about.id) !== undefined)
    return Promise.resolve()
  return new Promise((resolve) => {
    const watching = agent.network.discovery.watch((event) => {
      if (event.kind !== kind || event.found.agent !== about.id) return
      watching[Symbol.dispose]()
      resolve()
    })
  })
}

test('members let each other in, in the roles of their passes; others stay out', async () => {
  await using alice = await member('alice')
  await using bob = await member('bob', [], { mesh: { roles: ['worker'] } })
  bob.sessions.learn({ agent: alice.id, addresses: alice.addresses })
  assert.deepEqual((await bob.connect(alice.id)).roles, ['member'])
  await bob.sessions.ping(alice.id)
  assert.deepEqual(
    alice.peers().map(({ roles }) => roles),
    [['worker']],
  )
  const otherKey = MeshKey.generate(systemRandom).toText()
  await using eve = await member('eve', [], { mesh: { key: otherKey } })
  await eve.trust.add({ agent: alice.id, roles: ['member'], source: 'manual', addedMs: 0 })
  eve.sessions.learn({ agent: alice.id, addresses: alice.addresses })
  await assert.rejects(eve.connect(alice.id), { code: 'SESSION_NOT_TRUSTED' })
})

test('a member that is shut out by hand stays out, pass or not, until that is lifted', async () => {
  await using alice = await member('strict')
  await using bob = await member('naughty')
  bob.sessions.learn({ agent: alice.id, addresses: alice.addresses })
  await bob.connect(alice.id)
  await bob.sessions.ping(alice.id)
  const control = localControl({ agent: alice, clock: systemClock })
  await control.call('trust-remove', { agent: bob.id })
  await assert.rejects(bob.connect(alice.id).then(() => bob.sessions.ping(alice.id)))
  assert.equal(alice.peers().length, 0)
  await control.call('lift', { agent: bob.id })
  await bob.connect(alice.id)
  await bob.sessions.ping(alice.id)
})

test('members tell each other of members; who comes and goes is an event', {
  tags: ['slow'],
}, async () => {
  verifies('R041')
  await using alice = await member('hub')
  await using bob = await member('early', [alice])
  await told(alice, 'joined', bob)
  const carol = await member('late', [alice])
  await told(carol, 'joined', bob)
  await told(bob, 'joined', carol)
  const { agents, ways } = carol.network.discovery.snapshot()
  assert.deepEqual(agents.map(({ agent }) => agent).sort(), [alice.id, bob.id].sort())
  assert.deepEqual(
    ways.map(({ name }) => name),
    ['bootstrap', 'gossip'],
  )
  const left = [told(alice, 'left', carol), told(bob, 'left', carol)]
  await carol.close()
  await Promise.all(left)
})

test('with the static way alone an agent knows its configured peers and no others', async () => {
  verifies('R040')
  await using alice = await createAgent({ name: 'alice', listen: ['/memory/static-alice'] })
  await using bob = await createAgent({ name: 'bob', peers: [...alice.addresses] })
  await alice.trust.add({ agent: bob.id, roles: ['member'], source: 'manual', addedMs: 0 })
  const { agents, ways } = bob.network.discovery.snapshot()
  assert.deepEqual(
    agents.map(({ agent, ways: by }) => [agent, by]),
    [[alice.id, ['static']]],
  )
  assert.deepEqual(ways, [{ name: 'static', problem: undefined }])
  await bob.connect(alice.id)
  assert.deepEqual(bob.network.discovery.snapshot().agents.length, 1)
})

test('trust by a pass is not written down: without its mesh an agent knows no member', async () => {
  const store = memoryStore()
  await using alice = await member('lasting')
  const first = await member('forgetful', [alice], { store })
  await first.connect(alice.id)
  assert.equal(first.trust.get(alice.id)?.source, 'mesh')
  await first.trust.add({ agent: first.id, roles: [], source: 'manual', addedMs: 0 })
  await first.close()
  await using again = await createAgent({ name: 'forgetful', store })
  assert.deepEqual(
    again.trust.list().map(({ source }) => source),
    ['manual'],
  )
})

test('trust ends with the pass, whichever ends first', async () => {
  const clock = new VirtualClock()
  const [trust, mesh] = [await TrustStore.open(memoryStore()), MeshKey.generate(systemRandom)]
  const log = new SecurityLog(clock, silentLogger)
  const { agent: self } = AgentKeys.generate(systemRandom)
  using members = new MeshTrust({ key: mesh, self, roles: [], trust, clock, log })
  const admitted = [5000, 1000].map((lifeMs) => {
    const keys = AgentKeys.generate(systemRandom)
    const nowMs = clock.wallMs()
    const pass = mesh.issue(keys.agent, { roles: ['member'], expiresMs: nowMs + lifeMs })
    const { publicKey: staticKey } = keys.staticKey
    members.admit(createPeerRecord(keys, { sequence: 1, nowMs, staticKey, pass }))
    return keys.agent
  })
  const left = () => admitted.map((agent) => trust.get(agent) !== undefined)
  assert.deepEqual(left(), [true, true])
  await clock.advance(1000)
  assert.deepEqual(left(), [true, false])
  await clock.advance(4000)
  assert.deepEqual(left(), [false, false])
})

test('two passes of one member change its trust once, however often they are judged', async () => {
  const clock = new VirtualClock()
  const [trust, mesh] = [await TrustStore.open(memoryStore()), MeshKey.generate(systemRandom)]
  const log = new SecurityLog(clock, silentLogger)
  const [{ agent: self }, keys] = [0, 1].map(() => AgentKeys.generate(systemRandom)) as [
    AgentKeys,
    AgentKeys,
  ]
  using members = new MeshTrust({ key: mesh, self, roles: [], trust, clock, log })
  const [nowMs, staticKey] = [clock.wallMs(), keys.staticKey.publicKey]
  const records = [1000, 2000].map((lifeMs) => {
    const pass = mesh.issue(keys.agent, { roles: ['member'], expiresMs: nowMs + lifeMs })
    return createPeerRecord(keys, { sequence: lifeMs, nowMs, staticKey, pass })
  })
  const lives = [...records, ...records].map((record) => {
    members.admit(record)
    return trust.get(keys.agent)!.expiresMs! - nowMs
  })
  assert.deepEqual(lives, [1000, 2000, 2000, 2000])
})

test('a bounded view forgets members that have passed by, but none that is connected or chosen', {
  tags: ['slow'],
}, async () => {
  await using hub = await member('bounded-hub', [], { mesh: { view: 'bounded' } })
  await using stays = await member('stays', [hub], { mesh: { view: 'bounded' } })
  await stays.network.discovery.whenPeer(hub.id)
  using meshKey = parseMeshKey(key, 'the key')
  const nowMs = Date.now()
  const passing = Array.from({ length: 1600 }, () => {
    using keys = AgentKeys.generate(systemRandom)
    const pass = meshKey.issue(keys.agent, { roles: ['member'], expiresMs: nowMs + 60_000 })
    const fields = { sequence: 1, nowMs, staticKey: keys.staticKey.publicKey.slice(), pass }
    return createPeerRecord(keys, fields)
  })
  const [chosen, first] = passing.map(({ agent }) => agent) as [AgentId, AgentId]
  await hub.trust.add({ agent: chosen, roles: ['member'], source: 'manual', addedMs: 0 })
  for (const record of passing) {
    hub.sessions.learn({ agent: record.agent, addresses: [], record })
    hub.network.relay?.records.learn(record)
    assert.ok(coreOf(hub).security.access.judge.of(record.agent).isAdmitted)
  }
  const kept = (id: AgentId) =>
    [hub.trust.get(id), hub.sessions.known(id), hub.network.relay?.records.get(id)].map(Boolean)
  assert.deepEqual(kept(first), [false, false, false])
  for (const id of [chosen, stays.id, passing.at(-1)?.agent as AgentId])
    assert.deepEqual(kept(id), [true, true, true])
  assert.ok(hub.trust.size <= 1024 + 256 + 2)
})
