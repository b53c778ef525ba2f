// Long keys that begin with a byte order mark, which version 0.1 reads without it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CoordinationStore } from '@myelin/consensus'
import { createAgent } from '@myelin/node'
import { encodeMsgpack } from '@myelin/wire'

const bare = 'a'.repeat(220)
const key = `\ufeff${bare}`
const value = Uint8Array.of(1)

test('a command in a log of version 0.1 keeps the key under which that stored it', () => {
  const store = new CoordinationStore()
  store.apply(encodeMsgpack({ op: 'put', key, value, nowMs: 0 }), 1)
  assert.deepEqual(store.list(), [bare])
})

test('a long key or topic with a byte order mark is refused, and changes no other key', async () => {
  await using agent = await createAgent({ name: 'ann' })
  const { cluster } = agent
  await cluster.start([agent.id])
  await cluster.put(bare, value)
  const refusal = { code: 'CONSENSUS_REFUSED' }
  await assert.rejects(cluster.put(key, value, { if: 0 }), refusal)
  await assert.rejects(cluster.delete(key), refusal)
  await assert.rejects(cluster.propose(key, value), refusal)
  await assert.rejects(cluster.lock(key), refusal)
  assert.deepEqual(await cluster.list(), [bare])
})
