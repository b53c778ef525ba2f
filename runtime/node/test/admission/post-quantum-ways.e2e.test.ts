// Post-quantum keys together with certificates, the neural network protocol and workers.

import assert from 'node:assert/strict'
import { mkdtempDisposable, readdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { memoryStore, systemRandom as random } from '@myelin/base/system'
import { addressOf, CertifiedSwarm, network } from '@myelin/fixtures/certificates/certified-swarm'
import { AgentKeys, MemoryKey, saveAgentKeys } from '@myelin/identity'
import { encodeAgentBinding, encodePem, networkUri, postQuantumName } from '@myelin/identity/x509'
import { coreOf, createAgent, startAgentWorkers } from '@myelin/node'
import { credentialsOf } from '@myelin/session'
import { eventually } from '@myelin/testkit'

const keys = AgentKeys.generate(random)
const postQuantumKey = 'ab'.repeat(32)
const nnp = { listen: ['/ip4/127.0.0.1/tcp/0/tls'] }
const module = new URL('../workers/worker-module.ts', import.meta.url)

async function stolenKeys() {
  const store = memoryStore()
  await saveAgentKeys(keys, { store, random })
  return store
}

/** A certificate of Alice that names a post-quantum key, which no agent of these tests has. */
async function certifyAlice(swarm: CertifiedSwarm) {
  const key = MemoryKey.generate('ecdsa-p256')
  const issued = await swarm.authority.issue({
    profile: 'agent',
    subject: { commonName: 'alice' },
    altNames: [
      { kind: 'uri', value: networkUri(network) },
      postQuantumName(Buffer.from(postQuantumKey, 'hex')),
    ],
    publicKey: key.publicKey,
    agentBinding: await encodeAgentBinding(keys, key.publicKey),
    capabilities: 0xff,
  })
  assert.ok(issued.ok)
  const { chain } = issued.value
  return {
    credentials: credentialsOf(chain),
    chain: chain.map((one) => encodePem('CERTIFICATE', one)).join(''),
    key: encodePem('PRIVATE KEY', key.exportPkcs8()),
  }
}

test('an impostor gains nothing by leaving out a certificate that others have brought', async () => {
  await using swarm = await CertifiedSwarm.open()
  const bob = await swarm.agent('bob')
  const { judge, postQuantum } = coreOf(bob.agent).security.access
  assert.ok(judge.learnCredentials(keys.agent, (await certifyAlice(swarm)).credentials))
  for (const own of ['off', 'ml-dsa-65'] as const) {
    await using impostor = await createAgent({
      store: await stolenKeys(),
      keys: { postQuantum: own },
      trust: [{ agent: bob.agent.id }],
    })
    await assert.rejects(impostor.connect(addressOf(bob)), { code: 'SESSION_POST_QUANTUM_KEY' })
  }
  assert.equal(postQuantum.pins.get(keys.agent), undefined)
})

test('the neural network protocol refuses a certificate that names a post-quantum key', async () => {
  await using swarm = await CertifiedSwarm.open()
  const { agent: bob } = await swarm.agent('bob', { hasKey: true, nnp })
  const { chain, key } = await certifyAlice(swarm)
  await using impostor = await createAgent({
    store: await stolenKeys(),
    certificates: { admission: 'accept', anchors: swarm.anchors, chain, key },
  })
  await assert.rejects(impostor.network.nnp.connect(bob.network.nnp.addresses[0] ?? ''))
  assert.equal(bob.security.log.counts['post-quantum-refused'], 1)
})

test('a new pin ends a connection of the neural network protocol', async () => {
  await using swarm = await CertifiedSwarm.open()
  const { agent: bob } = await swarm.agent('bob', { hasKey: true, nnp })
  const { agent: alice } = await swarm.agent('alice', { hasKey: true })
  await alice.network.nnp.connect(bob.network.nnp.addresses[0] ?? '')
  await eventually(() => bob.network.nnp.peers().length === 1)
  const { pins } = coreOf(bob).security.access.postQuantum
  await pins.put({ agent: alice.id, key: postQuantumKey, source: 'met' })
  await eventually(() => bob.network.nnp.peers().length === 0)
})

test('with workers, a pin outlasts a lapse of trust, and no removal', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'myelin-post-quantum-'))
  const home = join(folder.path, 'bob')
  const [lapsed, removed] = [keys.agent, AgentKeys.generate(random).agent]
  const trust = [lapsed, removed].map((agent) => ({ agent, postQuantumKey }))
  await (await createAgent({ home, trust })).close()
  {
    await using workers = await startAgentWorkers({ home, module, workers: 2 })
    await workers.trust.lapse(lapsed)
    await workers.trust.remove(removed)
    // Each answer follows what the workers have told before.
    for (let round = 0; round < 3; round += 1) await workers.peers()
  }
  await using bob = await createAgent({ home })
  const pinned = coreOf(bob)
    .security.access.postQuantum.pins.list()
    .map(({ agent }) => agent)
  assert.deepEqual(pinned, [lapsed])
  assert.deepEqual(
    [lapsed, removed].map((agent) => coreOf(bob).security.access.isRemoved(agent)),
    [false, true],
  )
})

test('a fingerprint that workers are given replaces the pin in their home', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'myelin-post-quantum-'))
  const home = join(folder.path, 'bob')
  const trusting = (key: string) => ({ home, trust: [{ agent: keys.agent, postQuantumKey: key }] })
  await (await createAgent(trusting('aa'.repeat(32)))).close()
  await (await startAgentWorkers({ ...trusting(postQuantumKey), module, workers: 1 })).close()
  await using bob = await createAgent({ home })
  assert.equal(coreOf(bob).security.access.postQuantum.pins.get(keys.agent)?.key, postQuantumKey)
})

test('workers in FIPS mode leave no home if the provider is missing', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'myelin-post-quantum-'))
  const options = { home: join(folder.path, 'bob'), module, workers: 1, crypto: { isFips: true } }
  await assert.rejects(startAgentWorkers(options), { code: 'CRYPTO_FIPS_PROVIDER' })
  assert.deepEqual(await readdir(folder.path), [])
})

test('workers keep out a removed agent, which has lost its pin but not its certificate', async () => {
  await using swarm = await CertifiedSwarm.open()
  await using folder = await mkdtempDisposable(join(tmpdir(), 'myelin-post-quantum-'))
  const home = join(folder.path, 'bob')
  const { agent: alice } = await swarm.agent('alice')
  {
    await using bob = await createAgent({ home, trust: [{ agent: alice.id, postQuantumKey }] })
    await bob.trust.remove(alice.id)
  }
  await using workers = await startAgentWorkers({
    home,
    module,
    workers: 1,
    listen: ['/ip4/127.0.0.1/tcp/0'],
    certificates: { admission: 'accept', anchors: swarm.anchors },
  })
  await alice.trust.add({ agent: workers.id, roles: ['member'], source: 'manual', addedMs: 0 })
  await assert.rejects(alice.connect(workers.addresses[0] ?? ''), { code: 'SESSION_NOT_TRUSTED' })
  await workers.trust.add({ agent: alice.id, roles: ['member'], source: 'manual', addedMs: 0 })
  await workers.close()
  await using bob = await createAgent({ home })
  assert.equal(coreOf(bob).security.access.isRemoved(alice.id), false)
})

test('workers refuse a cipher by name, because a thread cannot be given a function', async () => {
  const { aes256Gcm: cipher } = await import('@myelin/crypto')
  await assert.rejects(startAgentWorkers({ module, workers: 1, cipher }), {
    code: 'NODE_CONFIGURATION',
    message: /cipher/,
  })
})
