// A long run of batches from an owner is verified by the signature of its last one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chainedBatchesMin } from '../src/limits.ts'
import type { StoredBatch } from '../src/ports.ts'
import { encodeParcel } from '../src/sync/parcel.ts'
import { members } from './members.ts'

async function scene() {
  const all = await members()
  const { copies, alice, bob } = all
  const from = alice.store.size
  for (let i = 0; i < chainedBatchesMin; i += 1) await alice.vault.set(`key/${i}`, i)
  const batches = Array.from(
    { length: chainedBatchesMin },
    (_, i) => alice.store.batch(from + 1 + i) as StoredBatch,
  )
  const spoil = (at: number) =>
    batches.with(at, { ...(batches.at(at) as StoredBatch), signature: new Uint8Array(64) })
  const give = (sent: readonly StoredBatch[]) => {
    const header = {
      vault: copies.id,
      wallMs: copies.clock.nowMs,
      epoch: 1,
      forkDepth: 0,
      keys: [],
    }
    const rest = { gapsNumber: 0, gaps: undefined, isInOrder: false, heads: [], batches: sent }
    return bob.exchange.hear(alice.keys.agent, encodeParcel({ ...header, ...rest }))
  }
  return { ...all, batches, spoil, give, count: () => bob.vault.keys('key/').length }
}

test('an owner cannot slip a batch into a run, nor end it without a signature', async () => {
  const { batches, spoil, give, count, signed, sealed, bob } = await scene()
  const forged = { ...signed(sealed('plan', 'forged')), signature: new Uint8Array(64) }
  await give([forged, ...batches.slice(0, -1), ...spoil(-1).slice(-1)])
  assert.deepEqual([count(), bob.vault.get('plan')], [chainedBatchesMin - 1, 'true'])
})

test('from another member, each signature is verified', async () => {
  const { bob, spoil, send, count } = await scene()
  await send(bob, spoil(3))
  assert.equal(count(), 3)
})

test('a signature that an owner has damaged within a run is found by the check', async () => {
  const { bob, spoil, give, count } = await scene()
  await give(spoil(3))
  assert.deepEqual([count(), (await bob.vault.check()).damaged.length], [chainedBatchesMin, 1])
})

test('the keys are right after a long history, in an empty copy and in one that returns', async () => {
  const { alice, bob, open } = await members()
  const carol = open()
  await alice.vault.permit(carol.keys.agent, [{ may: ['read'] }])
  assert.deepEqual(bob.vault.keys(), ['plan'])
  for (let i = 0; i < 600; i += 1) {
    await alice.vault.set(`task/${i % 200}`, i)
    if (i % 200 !== 7) await alice.vault.delete(`task/${i % 200}`)
  }
  await alice.vault.delete('plan')
  await alice.vault.append('text', Uint8Array.of(1))
  for (const { vault, exchange } of [bob, carol]) {
    await exchange.compare(alice.keys.agent)
    assert.deepEqual(vault.keys(), ['task/7', 'text'])
  }
})
