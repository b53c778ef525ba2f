// Pins of post-quantum keys, against an impostor who has the Ed25519 and X25519 secrets of an agent.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore, systemRandom as random } from '@myelin/base/system'
import { compromiseStatement } from '@myelin/guard'
import { AgentKeys, saveAgentKeys } from '@myelin/identity'
import { type CreateAgentOptions, coreOf, createAgent, type NodeAgent } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'

const keys = AgentKeys.generate(random)
const refused = 'SESSION_POST_QUANTUM_KEY'
let places = 0

function open(options: CreateAgentOptions) {
  places += 1
  return createAgent({ listen: [`/memory/post-quantum-${places}`], ...options })
}

/** An agent with the classical keys of Alice, which trusts Bob. */
async function asAlice(postQuantum: 'off' | 'ml-dsa-65' | 'ml-dsa-87', bob?: NodeAgent) {
  const store = memoryStore()
  await saveAgentKeys(keys, { store, random })
  return await open({ store, keys: { postQuantum }, trust: bob ? [{ agent: bob.id }] : [] })
}

const codeOf = (work: Promise<unknown>) =>
  work.then(
    () => 'open',
    ({ code }) => code,
  )

/** The outcome of a call in each direction. */
async function meet(alice: NodeAgent, bob: NodeAgent) {
  const codes = []
  for (const [near, far] of [
    [alice, bob],
    [bob, alice],
  ] as const) {
    codes.push(await codeOf(near.connect(far.addresses[0] ?? '')))
    await near.disconnect(far.id)
    await eventually(() => far.peers().length === 0)
  }
  return codes
}

test('after the first session no impostor gets in or is called, also after a restart', async () => {
  verifies('R283')
  const store = memoryStore()
  const start = () => open({ store, trust: [{ agent: keys.agent }] })
  {
    await using bob = await start()
    await using alice = await asAlice('ml-dsa-87', bob)
    assert.deepEqual(await meet(alice, bob), ['open', 'open'])
    assert.deepEqual(await meet(alice, bob), ['open', 'open'])
  }
  for (const own of ['off', 'ml-dsa-65'] as const) {
    await using bob = await start()
    await using impostor = await asAlice(own, bob)
    assert.deepEqual(await meet(impostor, bob), [refused, refused])
    assert.equal(
      await codeOf(impostor.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })),
      refused,
    )
    assert.equal(
      await codeOf(bob.join(await impostor.invite({ roles: ['member'] }), { roles: ['member'] })),
      refused,
    )
    const { lines } = await bob.health()
    assert.equal(lines.find(({ check }) => check === 'refusals')?.state, 'warning')
  }
})

test('a pin ends the sessions and tickets that an impostor had before it', async () => {
  const session = { earlyData: true }
  await using bob = await open({ session, trust: [{ agent: keys.agent }] })
  await using impostor = await asAlice('off', bob)
  await using alice = await asAlice('ml-dsa-65', bob)
  assert.deepEqual(await meet(impostor, bob), ['open', 'open'])
  await impostor.connect(bob.id)
  await alice.connect(bob.addresses[0] ?? '')
  await eventually(() => impostor.peers().length === 0)
  assert.equal(await codeOf(impostor.connect(bob.id)), refused)
  assert.equal(await codeOf(alice.sessions.ping(bob.id)), 'open')
})

test('the setting refuses peers without a key, and those whose key was not given ahead', async () => {
  verifies('R283')
  const cases = [
    ['require', 'off', false, refused],
    ['require', 'ml-dsa-65', false, 'open'],
    ['require-known', 'ml-dsa-65', false, refused],
    ['require-known', 'ml-dsa-65', true, 'open'],
  ] as const
  for (const [postQuantumPeers, own, isGiven, code] of cases) {
    await using alice = await asAlice(own)
    const postQuantumKey = isGiven ? alice.security.postQuantumKey : undefined
    const trust = [{ agent: alice.id, postQuantumKey }]
    await using bob = await open({ session: { postQuantumPeers }, trust })
    await alice.trust.add({ agent: bob.id, roles: ['member'], source: 'manual', addedMs: 0 })
    assert.deepEqual(await meet(alice, bob), [code, code])
  }
})

test('a pin outlasts a lapse of trust and no removal, and TLS alone does not satisfy it', async () => {
  await using bob = await open({ trust: [{ agent: keys.agent, postQuantumKey: 'AB:'.repeat(32) }] })
  const { judge, postQuantum } = coreOf(bob).security.access
  const judged = judge.certified(keys.agent, { capabilities: 0xff, expiresMs: 2 ** 50 })
  assert.equal(judged.isAdmitted || judged.reason, 'post_quantum_key_missing')
  await bob.trust.lapse(keys.agent)
  assert.equal(postQuantum.pins.get(keys.agent)?.key, 'ab'.repeat(32))
  await bob.trust.remove(keys.agent)
  assert.equal(postQuantum.pins.get(keys.agent), undefined)
})

test('a pin outlasts evidence against its agent, also if that comes twice at once', async () => {
  await using bob = await open({ trust: [{ agent: keys.agent, postQuantumKey: 'ab'.repeat(32) }] })
  const { responder, postQuantum } = coreOf(bob).security.access
  const removed: string[] = []
  bob.trust.watch((agent) => void removed.push(agent))
  responder.accused(compromiseStatement(keys))
  await Promise.resolve()
  responder.accused(compromiseStatement(keys))
  await eventually(() => removed.length === 2)
  assert.equal(postQuantum.pins.get(keys.agent)?.key, 'ab'.repeat(32))
})
