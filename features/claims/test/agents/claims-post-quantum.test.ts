// Claims whose signatures quantum computers cannot forge.

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { concatBytes, silentLogger } from '@myelin/base'
import { verifyClaim } from '@myelin/claims'
import { MlDsa87KeyPair } from '@myelin/crypto'
import { meshOf, patienceMs } from '@myelin/fixtures/agents/mesh-scene'
import { AgentKeys } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { SeededRandom, Simulation, verifies } from '@myelin/testkit'
import { KeyMemory } from '../../src/feature/known-keys.ts'
import { hybridChecks, hybridSigner } from '../../src/hybrid-keys.ts'

const message = new TextEncoder().encode('a vote')
const context = new TextEncoder().encode('myelin claims 1')

test('members of a post-quantum register agree, and prove it with both signatures', async () => {
  verifies('R285')
  const simulation = new Simulation({ seed: 14 })
  const members = await meshOf(simulation, ['ann', 'ben', 'cem'])
  const ids = members.map(({ id }) => id)
  const starting = members.map((agent) => agent.claims.start(ids, { isPostQuantum: true }))
  await simulation.complete(Promise.all(starting), patienceMs, 'the start')
  const taking = Promise.all(members.map((agent) => agent.claims.take('worker')))
  const owners = await simulation.complete(taking, patienceMs, 'the claims')
  assert.equal(new Set(owners).size, 1)
  const proving = members[0]?.claims.prove('name', 'worker') ?? Promise.reject()
  const proof = await simulation.complete(proving, patienceMs, 'the proof')
  const verified = verifyClaim(proof)
  assert.ok(verified.ok)
  assert.equal(verified.value.isPostQuantum, true)
  // The last bytes belong to an ML-DSA signature.
  const changed = `${proof.certificate.slice(0, -4)}AAAA`
  assert.equal(verifyClaim({ ...proof, certificate: changed }).ok, false)
  assert.equal(verifyClaim({ ...proof, isPostQuantum: false }).ok, false)
})

test('who can forge Ed25519 cannot vote for a member that others know', () => {
  const random = new SeededRandom('votes')
  const keys = AgentKeys.generate(random)
  const { verify } = hybridChecks(new Map())
  const sign = hybridSigner(keys)
  assert.equal(verify(keys.agent, message, sign(message)), true)
  assert.equal(verify(keys.agent, message, hybridSigner(keys)(message)), true, 'after a restart')
  const other = MlDsa87KeyPair.generate(random)
  const forged = concatBytes(
    keys.sign(concatBytes(other.publicKey, message)),
    other.publicKey,
    other.sign(message, context),
  )
  assert.equal(verify(keys.agent, message, forged), false)
  assert.equal(hybridChecks(new Map()).verify(keys.agent, message, forged), true)
  assert.equal(verify(keys.agent, message, keys.sign(message)), false)
})

test('a member knows the keys of others after a restart', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'myelin-keys-'))
  try {
    const { agent } = AgentKeys.generate(new SeededRandom('memory'))
    const memory = await KeyMemory.open(folder, silentLogger)
    memory.set(agent, 'abcd')
    await memory[Symbol.asyncDispose]()
    assert.equal((await KeyMemory.open(folder, silentLogger)).get(agent), 'abcd')
  } finally {
    await rm(folder, { recursive: true })
  }
})

test('a large register cannot have post-quantum signatures', async () => {
  await using agent = await createAgent({ name: 'ann' })
  const random = new SeededRandom('many')
  const ids = Array.from({ length: 16 }, () => AgentKeys.generate(random).agent)
  const starting = agent.claims.start(ids, { isPostQuantum: true })
  await assert.rejects(starting, { code: 'NODE_CLAIM', message: /at most 16 members/ })
})
