// A copy that knows what it lacks says so, asks for it at once, and stays readable whatever a liar claims.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withoutValues } from '../src/batches/content.ts'
import type { StoredBatch } from '../src/ports.ts'
import { encodeParcel } from '../src/sync/parcel.ts'
import { lastOf, members } from './members.ts'
import { PostOffice, type Resident } from './post-office.ts'

/** Four copies with a session only to their neighbours, and a fifth member. */
async function chain(second: 'read' | 'carry' = 'read') {
  const office = new PostOffice()
  office.hasPaths = false
  await office.founder.vault.set('before', 1)
  const all = [
    office.founder,
    await office.join([second]),
    await office.join(),
    await office.join(),
  ]
  const other = await office.join()
  for (const at of [1, 2, 3]) await office.connect(all[at] as Resident, all[at - 1] as Resident)
  return { office, other, all: all as [Resident, Resident, Resident, Resident] }
}

test('a joined copy without content refuses to read or write', async () => {
  const { vault } = await new PostOffice().join()
  assert.throws(() => vault.get('plan'), /cannot read "plan".*has not got its content yet/)
  assert.throws(() => vault.keys(), /cannot list/)
  await assert.rejects(vault.set('plan', 1), /has not got its content yet/)
})

test('in a chain, no reader has an entry before its key', async () => {
  const { office, other, all } = await chain()
  const seen: unknown[] = []
  for (const { vault } of all.slice(1)) vault.watch(() => seen.push(vault.lacks.of('after')))
  await all[0].vault.permit(other.id, [])
  await all[0].vault.set('after', 2)
  await office.clock.advance(0)
  assert.deepEqual([all[3].vault.get('after'), new Set(seen)], [2, new Set([undefined])])
})

test('behind a carrier, only what needs the new key fails, until the key has come', async () => {
  const { office, other, all } = await chain('carry')
  const [alice, , cem, dia] = all
  await alice.vault.permit(other.id, [])
  await alice.vault.set('after', 2)
  await office.clock.advance(0)
  const { vault } = dia
  assert.deepEqual([vault.lack, vault.get('before'), vault.get('no')], ['key', 1, undefined])
  assert.throws(() => vault.get('after'), /lacks the key/)
  assert.throws(() => vault.keys(), /lacks the key/)
  await office.clock.advance(1000)
  // Only one of them reaches the founder.
  office.waiting = office.waiting.filter(({ from }) => from === cem.id)
  await office.settle(3)
  assert.deepEqual([vault.lack, vault.get('after')], [undefined, 2])
})

test('values that were left out reach the end of a chain at once', async () => {
  const { office, other, all } = await chain()
  const [alice, bob, , dia] = all
  office.disconnect()
  await alice.vault.set('before', 2)
  for (const at of [2, 3]) await office.connect(all[at] as Resident, all[at - 1] as Resident)
  const batch = alice.store.batch(alice.store.size) as StoredBatch
  const parcel = encodeParcel({
    vault: office.vaultId,
    wallMs: office.clock.wallMs(),
    epoch: 1,
    forkDepth: 0,
    gapsNumber: 0,
    gaps: undefined,
    isInOrder: false,
    heads: [],
    keys: [],
    batches: [{ ...batch, content: withoutValues(batch.content) as Uint8Array }],
  })
  await bob.exchange.hear(other.id, parcel)
  await office.clock.advance(0)
  assert.throws(() => dia.vault.get('before'), /lacks the values/)
  await office.connect(bob, alice)
  await office.clock.advance(0)
  assert.equal(dia.vault.get('before'), 2)
})

test('batches and keys that a liar makes up are reported at most', async () => {
  const { alice, bob, liar, send, signed, sealed } = await members()
  const [head] = bob.vault.replica.logs.heads()
  const heads = [{ ...(head as NonNullable<typeof head>), seq: 99 }]
  const content = withoutValues(sealed('own', 'x')) as Uint8Array
  await send(bob, [signed(sealed('odd', 'x'), { epoch: 9 })], { heads, epoch: 9, isInOrder: true })
  assert.deepEqual([bob.vault.lack, bob.vault.get('odd')], ['batches', undefined])
  await send(bob, [{ ...signed(content), content }], { heads, isInOrder: true })
  assert.deepEqual([bob.vault.get('plan'), bob.vault.keys()], ['true', ['plan']])
  await alice.vault.permit(liar.keys.agent, [])
  await send(bob, [lastOf(alice)])
  assert.equal(bob.vault.lack, undefined)
})

test('a comparison gives a peer more batches than two parcels hold', {
  tags: ['slow'],
}, async () => {
  const { alice, bob } = await members()
  for (let i = 0; i < 40; i += 1) await alice.vault.set(`${i}`, new Uint8Array(400_000))
  await alice.exchange.compare(bob.keys.agent)
  assert.equal(bob.vault.size, alice.vault.size)
})
