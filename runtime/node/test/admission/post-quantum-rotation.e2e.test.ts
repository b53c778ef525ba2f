// An authority replaces the post-quantum key of an agent at peers that have pinned the old one.

import assert from 'node:assert/strict'
import { mkdtempDisposable, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { memoryStore, systemRandom as random, systemClock } from '@myelin/base/system'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { noonClock } from '@myelin/fixtures/certificates/issuing-authority'
import { agentRequest } from '@myelin/fixtures/certificates/test-authority'
import { AgentKeys, saveAgentKeys } from '@myelin/identity'
import { encodeAgentBinding, encodePem, postQuantumName } from '@myelin/identity/x509'
import {
  coreOf,
  createAgent,
  type NodeAgent,
  restoreFolder,
  saveFolder,
  startAgentWorkers,
} from '@myelin/node'
import { credentialsOf } from '@myelin/session'
import { eventually } from '@myelin/testkit'

const keys = AgentKeys.generate(random)
const refusal = { code: 'SESSION_POST_QUANTUM_KEY' }
const pinsOf = (agent: NodeAgent) => coreOf(agent).security.access.postQuantum.pins

type Listener = Pick<NodeAgent, 'id' | 'addresses'>

/** Each certificate is an hour later than the one before it. */
async function scene() {
  const stack = new AsyncDisposableStack()
  const clock = noonClock(systemClock)
  const swarm = stack.use(await CertifiedSwarm.open(clock, undefined, 'ml-dsa-65'))
  const classical = stack.use(await CertifiedSwarm.open(clock))
  const folder = stack.use(await mkdtempDisposable(join(tmpdir(), 'myelin-rotation-')))
  const alice = async ({ store = memoryStore(), by = swarm } = {}) => {
    await saveAgentKeys(keys, { store, random })
    await using first = await createAgent({ store, keys: { postQuantum: 'ml-dsa-65' } })
    const key = first.security.postQuantumKey ?? assert.fail()
    const request = agentRequest()
    clock.skipHours(1)
    const issued = await by.authority.issue({
      ...request,
      altNames: [...request.altNames, postQuantumName(Buffer.from(key, 'hex'))],
      agentBinding: await encodeAgentBinding(keys, request.publicKey),
      lifetimeMs: 864_000_000,
    })
    assert.ok(issued.ok)
    const chain = issued.value.chain.map((one) => encodePem('CERTIFICATE', one)).join('')
    const start = ({ id }: Listener) =>
      createAgent({ store, certificates: { chain }, trust: [{ agent: id }] })
    const meet = async (bob: Listener) => {
      await using agent = await start(bob)
      await agent.connect(bob.addresses[0] ?? '')
    }
    const revokeAt = async ({ security: { certificates } }: NodeAgent) => {
      const list = await by.authority.revoke(issued.value.certificate.serialNumber, 'keyCompromise')
      assert.ok(list.ok && certificates.verifier?.updateCrl(list.value.encoded).ok)
    }
    return { key, store, start, meet, revokeAt, credentials: credentialsOf(issued.value.chain) }
  }
  const options = {
    home: join(folder.path, 'bob'),
    listen: ['/ip4/127.0.0.1/tcp/0'],
    certificates: { admission: 'accept', anchors: swarm.anchors + classical.anchors },
  } as const
  return Object.assign(stack, { alice, classical, options })
}

for (const isDated of [true, false])
  test(`only a later post-quantum certificate replaces a pin ${isDated ? 'with' : 'without'} a date`, async () => {
    await using at = await scene()
    const [older, old, next] = [await at.alice(), await at.alice(), await at.alice()]
    {
      await using bob = await createAgent(at.options)
      await old.meet(bob)
      if (!isDated)
        await pinsOf(bob).put({ agent: keys.agent, key: old.key, source: 'certificate' })
    }
    if (!isDated) await rm(join(at.options.home, 'myelin-format.json'))
    {
      await using bob = await createAgent(at.options)
      await assert.rejects(older.meet(bob), refusal)
      await assert.rejects((await at.alice({ by: at.classical })).meet(bob), refusal)
      await next.meet(bob)
    }
    await using bob = await createAgent(at.options)
    const renewed = await at.alice({ store: old.store })
    for (const one of [old, renewed]) await assert.rejects(one.meet(bob), refusal)
    await next.meet(bob)
  })

test('no certificate replaces a manual pin, or one from a first session', async () => {
  await using at = await scene()
  await using bob = await createAgent(at.options)
  const next = await at.alice()
  for (const source of ['manual', 'met'] as const) {
    await pinsOf(bob).put({ agent: keys.agent, key: 'ab'.repeat(32), source })
    await assert.rejects(next.meet(bob), refusal)
  }
})

test('a certificate that others bring replaces the pin, and ends the old session', async () => {
  await using at = await scene()
  const [old, next] = [await at.alice(), await at.alice()]
  await using bob = await createAgent(at.options)
  await using thief = await old.start(bob)
  await thief.connect(bob.addresses[0] ?? '')
  const { judge } = coreOf(bob).security.access
  judge.learnCredentials(keys.agent, next.credentials)
  assert.equal(judge.of(keys.agent).isAdmitted, true)
  await eventually(() => bob.peers().length === 0)
  judge.learnCredentials(keys.agent, old.credentials)
  assert.equal(judge.of(keys.agent).isAdmitted, true, 'a replay holds back the mail of the agent')
  assert.deepEqual(judge.credentialsOf(keys.agent), next.credentials)
  assert.equal(pinsOf(bob).get(keys.agent)?.key, next.key)
  await assert.rejects(old.meet(bob), refusal)
})

test('an earlier certificate that others bring does not lift the revocation of a later one', async () => {
  await using at = await scene()
  const [old, next] = [await at.alice(), await at.alice()]
  await using bob = await createAgent(at.options)
  const { judge } = coreOf(bob).security.access
  assert.ok(judge.learnCredentials(keys.agent, next.credentials))
  await next.revokeAt(bob)
  assert.equal(judge.learnCredentials(keys.agent, old.credentials), false)
  assert.ok(judge.isShut(keys.agent))
})

test('a pin that one worker replaces holds for the others, and in the home', async () => {
  await using at = await scene()
  const [old, next] = [await at.alice(), await at.alice()]
  {
    const module = new URL('../workers/worker-module.ts', import.meta.url)
    await using workers = await startAgentWorkers({ ...at.options, module, workers: 2 })
    for (const one of [old, next]) {
      await one.meet(workers)
      // Each answer follows what the workers have told before.
      for (let round = 0; round < 3; round += 1) await workers.peers()
    }
    for (let round = 0; round < 4; round += 1) await assert.rejects(old.meet(workers), refusal)
  }
  await using bob = await createAgent(at.options)
  assert.equal(pinsOf(bob).get(keys.agent)?.key, next.key)
})

test('a restore gives the pin of an earlier home the date of its certificate', async () => {
  await using at = await scene()
  const { home } = at.options
  const pin = await (async () => {
    await using bob = await createAgent(at.options)
    await (await at.alice()).meet(bob)
    const met = pinsOf(bob).get(keys.agent) ?? assert.fail()
    await pinsOf(bob).put({ agent: met.agent, key: met.key, source: 'certificate' })
    return met
  })()
  await rm(join(home, 'myelin-format.json'))
  await saveFolder({ folder: home, target: `${home}-saved` })
  await restoreFolder({ from: `${home}-saved`, folder: `${home}-restored` })
  using database = new DatabaseSync(join(`${home}-restored`, 'home.db'))
  const sql = "SELECT text FROM entry WHERE document = 'post-quantum-pins.json'"
  assert.deepEqual(JSON.parse(String(database.prepare(sql).get()?.text)), [pin])
})
