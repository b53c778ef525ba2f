// Lies that show only later: in counters after a reset, and in changes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sha256 } from '@myelin/crypto'
import { DataKeys } from '@myelin/vault'
import { withoutValues } from '../src/batches/content.ts'
import { sealTallied, type Tally } from '../src/batches/tallies.ts'
import type { StoredBatch } from '../src/ports.ts'
import { stampAt } from '../src/stamp.ts'
import { meet } from './copies.ts'
import { type Members, members } from './members.ts'
import { Reader } from './watch/readers.ts'

const instance = new Uint8Array(8)
const idOf = ({ head }: StoredBatch) => sha256(head)
const emptied = (batch: StoredBatch) => {
  return { ...batch, content: withoutValues(batch.content) as Uint8Array }
}

/** A sum for `n` that claims to have begun before any reset. */
function sumOf({ copies }: Members, tally: Partial<Tally>): Uint8Array {
  const keys = new DataKeys([[1, copies.key]])
  const sum = { key: 'n', sum: 500, amount: 1, since: 1, seq: 0, id: new Uint8Array(16), ...tally }
  const batchKey = keys.batchKey(1, new Uint8Array(16)) as Uint8Array
  const nameOf = (key: string) => keys.nameOf(key)
  return sealTallied([], [sum], { nameOf, batchKey, isLimited: false }) as Uint8Array
}

async function afterReset() {
  const all = await members()
  await all.alice.vault.set('n', 0)
  for (const { vault } of [all.bob, all.carol]) meet(all.alice.vault, vault)
  all.copies.clock.nowMs += 1000
  return { ...all, stamp: stampAt(all.copies.clock.nowMs) }
}

test('a sum that names a batch of another branch is the same in any order', async () => {
  const all = await afterReset()
  const { bob, carol, signed, send, stamp } = all
  const aside = signed(sumOf(all, { amount: 40 }), { instance, stamp })
  const last = signed(sumOf(all, { seq: 1, id: idOf(aside) }), { instance, stamp: stamp + 1 })
  await send(bob, [last])
  const before = bob.vault.get('n')
  await send(bob, [aside])
  await send(carol, [aside, last])
  assert.deepEqual([before, bob.vault.get('n'), carol.vault.get('n')], [1, 1, 1])
})

test('amounts that a member has left out of a sum come from another one', async () => {
  const all = await afterReset()
  const { bob, carol, signed, send, stamp } = all
  const first = signed(sumOf(all, { amount: 40 }), { instance, stamp })
  const following = { instance, seq: 2, prev: idOf(first), stamp: stamp + 1 }
  const last = signed(sumOf(all, { seq: 1, id: idOf(first) }), following)
  const reader = new Reader(bob.vault, { after: '' })
  await send(bob, [emptied(first), last])
  await send(carol, [first, last])
  await reader.read()
  await bob.exchange.compare(carol.keys.agent)
  assert.deepEqual([bob.vault.get('n'), carol.vault.get('n'), bob.vault.lack], [41, 41, undefined])
  await reader.read()
  reader.assertEqual()
})

test('readers learn of an entry that is replaced under a key that nobody has', async () => {
  for (const epoch of [0, 2, 9]) {
    const { alice, carol, sealed, signed, send } = await members()
    const [quick, slow] = [1, 2].map(() => new Reader(alice.vault, { after: '' })) as Reader[]
    for (const reader of [quick, slow]) await reader?.read(2)
    await send(alice, [signed(sealed('plan', 'lie'), { epoch })])
    await quick?.read()
    quick?.assertEqual()
    // The second key is made.
    await alice.vault.permit(carol.keys.agent, [])
    await slow?.read()
    slow?.assertEqual()
  }
})

test('readers learn of an entry whose value comes late and cannot be opened', async () => {
  const { alice, sealed, signed, send } = await members()
  const reader = new Reader(alice.vault, { after: '' })
  const lie = signed(sealed('other', 'lie', 'plan'))
  await reader.read()
  for (const batch of [emptied(lie), lie]) {
    await send(alice, [batch])
    await reader.read()
  }
  reader.assertEqual()
})

test('a writer with a prefix gives readers of other entries no reset', async () => {
  const rule = { may: ['read', 'write'], prefix: 'own/' } as const
  const { alice, sealed, signed, send } = await members('prefix', rule)
  const reader = new Reader(alice.vault)
  const lie = signed(sealed('own/1', 'lie', 'plan'))
  for (const batch of [emptied(lie), lie, signed(sealed('plan', 'lie'), { epoch: 9 })])
    await send(alice, [batch])
  assert.deepEqual([await reader.read(), alice.vault.get('plan')], [[], 'true'])
})
