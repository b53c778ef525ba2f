// Claims of real agents, over the gossip of a mesh and without one.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { type ClaimProof, verifyClaim } from '@myelin/claims'
import { encodeDagMessage } from '@myelin/consensus'
import { meshOf, patienceMs } from '@myelin/fixtures/agents/mesh-scene'
import { createAgent, type NodeAgent } from '@myelin/node'
import { Simulation, verifies } from '@myelin/testkit'

const bytes = (value: string) => new TextEncoder().encode(value)

/** Agents of a mesh, of which all but the last keep a register. */
async function register(simulation: Simulation) {
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem', 'dia', 'eva'])
  const members = agents.slice(0, 4)
  const ids = members.map(({ id }) => id)
  const started = Promise.all(members.map((agent) => agent.claims.start(ids)))
  await simulation.complete(started, patienceMs, 'the start')
  return members as [NodeAgent, NodeAgent, NodeAgent, NodeAgent]
}

test('agents of a mesh agree on the owner of a name, by gossip', async () => {
  verifies('R285')
  const simulation = new Simulation({ seed: 11 })
  const members = await register(simulation)
  // Once the members of the mesh know who subscribes, direct messages are not needed.
  await simulation.advance(5_000)
  const published = /^myelin_mesh_messages_total\{event="published"\} (\d+)/m
  const gossiped = () => Number(published.exec(members[0].metrics.text())?.[1])
  const before = gossiped()
  const taking = Promise.all(members.map((agent) => agent.claims.take('worker')))
  const owners = await simulation.complete(taking, patienceMs, 'the claims')
  assert.equal(new Set(owners).size, 1)
  assert.ok(members.some(({ id }) => id === owners[0]))
  assert.ok(gossiped() >= before + 3, 'ann has published a vertex and two votes')
})

test('a forged vertex is not believed, and counts against the peer that has brought it', async () => {
  verifies('R277')
  const simulation = new Simulation({ seed: 13 })
  const members = await register(simulation)
  const [ann, ben, cem] = members
  await simulation.advance(5_000)
  await simulation.complete(ben.claims.take('worker'), patienceMs, 'the claim')
  const refused = () => members.map(({ security }) => security.log.counts['gossip-invalid'] ?? 0)
  assert.deepEqual(refused(), [0, 0, 0, 0], 'vertices and votes of honest members are accepted')
  const ids = members.map(({ id }) => id).sort()
  const topic = `claims/${createHash('sha256').update(ids.join(' ')).digest('hex')}`
  const claim = { author: cem.id, sequence: 1, key: 'name/x', version: 1, parents: [] }
  const vertex = { ...claim, value: bytes(cem.id), signature: new Uint8Array(64) }
  const forged = encodeDagMessage({ kind: 'vertex', vertex })
  const publishing = ann.mesh?.publish(topic, forged, 'cluster-claim')
  assert.equal(await simulation.complete(publishing ?? Promise.reject(), patienceMs, 'it'), 3)
  await simulation.advance(5_000)
  assert.deepEqual(refused(), [0, 1, 1, 1])
  const { open } = await simulation.complete(ben.claims.status(), patienceMs, 'the status')
  assert.equal(open, 0)
})

test('a decision of the level dag is made once, and the members can prove a claim to others', async () => {
  verifies('R044')
  const simulation = new Simulation({ seed: 12 })
  const [ann, ben] = await register(simulation)
  const work = (async () => {
    const level = { level: 'dag' } as const
    const first = await ann.cluster.propose('colour', bytes('red'), level)
    const second = await ben.cluster.propose('colour', bytes('blue'), level)
    assert.deepEqual([first.outcome, first.level, first.by], ['accepted', 'dag', ann.id])
    assert.deepEqual([second.outcome, second.by], ['rejected', ann.id])
    assert.equal(new TextDecoder().decode(second.value), 'red')
    await ben.claims.fund('tokens', 10)
    const spent = await ann.claims.spend('tokens', 7, { note: 'a letter' })
    assert.deepEqual([spent.isSpent, spent.spent, spent.by], [true, 7, ann.id])
    assert.equal((await ben.claims.spend('tokens', 7)).isSpent, false)
    await assert.rejects(ann.claims.fund('tokens', 20), { code: 'NODE_CLAIM' })
    // The two spellings look the same.
    assert.equal(await ann.claims.take('caf\u00e9'), ann.id)
    assert.equal(await ben.claims.take('cafe\u0301'), ann.id)
    await assert.rejects(ann.claims.take('x'.repeat(300)), { code: 'NODE_CLAIM' })
    await assert.rejects(ann.claims.spend('tokens', 0.5), { code: 'NODE_CLAIM' })
    return await ben.claims.prove('budget', 'tokens')
  })()
  const proof = await simulation.complete(work, patienceMs, 'the work')
  const verified = verifyClaim(JSON.parse(JSON.stringify(proof)))
  assert.ok(verified.ok)
  assert.deepEqual(verified.value.holding, {
    kind: 'budget',
    name: 'tokens',
    owner: ben.id,
    by: ann.id,
    total: 10,
    spent: 7,
    note: 'a letter',
  })
  const others: ClaimProof = { ...proof, members: proof.members.slice(1) }
  assert.deepEqual(verifyClaim(others), { ok: false, fault: 'signatures_invalid' })
  assert.deepEqual(verifyClaim({ members: 7 }), { ok: false, fault: 'proof_malformed' })
})

test('an agent without a register says how to start one, and needs another agent for it', async () => {
  await using agent = await createAgent({ name: 'ann' })
  const code = { code: 'NODE_CLAIM' }
  await assert.rejects(agent.claims.take('x'), { ...code, message: /myelin claim start/ })
  await assert.rejects(agent.claims.start([agent.id]), code)
  await assert.rejects(agent.cluster.propose('x', bytes('y'), { level: 'dag' }), code)
})
