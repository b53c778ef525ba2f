// An agent with hybrid records, and a forger who has its Ed25519 key and nothing else.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore, systemRandom as random } from '@myelin/base/system'
import { AgentKeys, createPeerRecord, saveAgentKeys } from '@myelin/identity'
import { createAgent } from '@myelin/node'

const keys = AgentKeys.generate(random)

async function homeOfAlice() {
  const store = memoryStore()
  await saveAgentKeys(keys, { store, random })
  return store
}

test('a peer that knows the second key refuses records without it, also after a restart', async () => {
  const [own, bobs] = [await homeOfAlice(), memoryStore()]
  const call = async (store: typeof own, hybridRecords: boolean) => {
    const listen = ['/memory/hybrid-records']
    await using bob = await createAgent({ store: bobs, listen, trust: [{ agent: keys.agent }] })
    const trust = [{ agent: bob.id }]
    await using alice = await createAgent({ store, trust, keys: { hybridRecords } })
    return await alice.sessions.ping(bob.addresses[0] ?? '').then(
      () => 'open',
      ({ code }) => `${code} ${bob.security.log.counts['record-not-hybrid']}`,
    )
  }
  assert.equal(await call(own, false), 'open')
  assert.equal(await call(own, true), 'open')
  for (const hasOwnSecondKey of [false, true])
    assert.equal(await call(await homeOfAlice(), hasOwnSecondKey), 'SESSION_PEER_RECORD 1')
  // The key stays in use without the setting.
  assert.equal(await call(own, false), 'open')
})

test('mail is not encrypted to the key in a newer record without the second signature', async () => {
  const listen = ['/memory/hybrid-mail']
  const store = await homeOfAlice()
  await using alice = await createAgent({ store, listen, keys: { hybridRecords: true } })
  await using bob = await createAgent()
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const { records } = bob.network.relay ?? assert.fail()
  const nowMs = Date.now()
  const fields = { sequence: 2 * nowMs, nowMs, staticKey: keys.staticKey.publicKey }
  assert.equal(records.learn(createPeerRecord(keys, fields)), false)
  assert.equal(records.get(alice.id)?.hybridKey?.length, 1_952)
})
