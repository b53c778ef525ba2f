// An agent that replaced its static key after a theft: who has met the new one remembers it, also after a restart.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { Ed25519KeyPair, X25519KeyPair } from '@myelin/crypto'
import { AgentKeys, createPeerRecord } from '@myelin/identity'
import { coreOf, createAgent } from '@myelin/node'
import { dialSession, sessionEnvironment } from '@myelin/session'
import { memory } from '@myelin/transport'

const dayMs = 86_400_000
const signing = Ed25519KeyPair.generate(systemRandom)

/** Alice calls with one of her static keys, and a record of that age. */
async function call(staticKey: X25519KeyPair, daysAgo: number): Promise<string> {
  const keys = new AgentKeys(signing, staticKey)
  const nowMs = Date.now() - daysAgo * dayMs
  const fields = { sequence: nowMs, nowMs, addresses: ['/memory/alice'] }
  const record = createPeerRecord(keys, { ...fields, staticKey: staticKey.publicKey })
  const environment = sessionEnvironment({
    clock: systemClock,
    random: systemRandom,
    keys,
    record: () => record,
    authorize: () => ({ isAdmitted: true, roles: [] }),
  })
  const handlers = { message: () => {}, stream: () => {}, closed: () => {} }
  const session = dialSession(await memory().dial('/memory/bob'), environment, { handlers })
  return await session.then(
    async (open) => {
      // Bob has it in writing by then.
      await open.ping()
      await open.close()
      return 'open'
    },
    (error: { code: string }) => error.code,
  )
}

test('a replaced static key stays refused after a restart of its peers', async () => {
  const store = memoryStore()
  const { agent } = new AgentKeys(signing, X25519KeyPair.generate(systemRandom))
  const bob = () => createAgent({ name: 'bob', store, listen: ['/memory/bob'], trust: [{ agent }] })
  const [stolen, fresh] = [1, 2].map(() => X25519KeyPair.generate(systemRandom)) as [
    X25519KeyPair,
    X25519KeyPair,
  ]
  for (const expected of ['open', 'SESSION_PEER_RECORD_EXPIRED', 'SESSION_PEER_RECORD_EXPIRED']) {
    const agentBob = await bob()
    assert.equal(await call(stolen, 20), expected)
    assert.equal(await call(fresh, 0), 'open')
    await coreOf(agentBob).peerMemory.settled()
    await agentBob.close()
  }
})
