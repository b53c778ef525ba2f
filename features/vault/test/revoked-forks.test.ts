// A revoked member signs numbers of its log again that the founder had seen.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sha256 } from '@myelin/crypto'
import { batchOf } from '../src/batches/batch.ts'
import { encodeWithdrawal } from '../src/batches/content.ts'
import type { StoredBatch } from '../src/ports.ts'
import { meet, pull } from './copies.ts'
import { entriesOf, lastOf, type Member, members } from './members.ts'

const instance = new Uint8Array(8)
const honest = [
  ['own', '3'],
  ['plan', 'true'],
]

/** Alice has four batches of the liar. Bob and Carol have none, and know of no revocation. */
async function scene() {
  const all = await members()
  const { copies, alice, sealed, signed, send } = all
  const log: StoredBatch[] = []
  const at = (seq: number, content: Uint8Array, before = log[seq - 2]) => {
    copies.clock.nowMs += 10
    return signed(content, { instance, seq, ...(before && { prev: sha256(before.head) }) })
  }
  for (const i of [0, 1, 2, 3]) log.push(at(i + 1, sealed('own', `${i}`)))
  await send(alice, log)
  const revoke = () => alice.vault.permit(all.liar.keys.agent, [])
  return { ...all, log, at, revoke, lie: (seq: number) => at(seq, sealed('plan', 'lie')) }
}

/** As if an honest member had passed it on. */
function take({ vault }: Member, { head: headBytes, signature, content }: StoredBatch): void {
  const batch = batchOf({ headBytes, signature, content })
  assert.ok(batch.ok && vault.replica.take(batch.value).ok)
}

for (const seq of [1, 2, 4])
  test(`number ${seq} does not count a second time, before or after the revocation is known`, async () => {
    const { alice, bob, carol, open, log, lie, revoke, send, faultsAt } = await scene()
    await revoke()
    meet(alice.vault, bob.vault)
    const again = lie(seq)
    await send(bob, [again])
    assert.deepEqual([entriesOf(bob), faultsAt(bob)], [honest, { batch_unpermitted: 1 }])
    await send(carol, [...log.slice(0, seq - 1), again])
    assert.equal(carol.vault.get('plan'), 'lie')
    for (const one of [alice, bob]) take(one, again)
    for (const batch of [...log.slice(seq - 1), alice.store.batch(alice.store.size - 1)])
      take(carol, batch as StoredBatch)
    const restarted = open(bob.keys, bob.store)
    restarted.vault.mergeAgain()
    for (const one of [alice, bob, carol, restarted]) assert.deepEqual(entriesOf(one), honest)
  })

test('both branches that the founder had go on counting, and no third one', async () => {
  const { alice, bob, log, at, sealed, revoke, send } = await scene()
  const other = at(2, sealed('other', 'kept'))
  await send(alice, [other])
  await revoke()
  // The revocation names only one branch as its cause, so it can pass the other one.
  const lie = at(2, sealed('plan', 'lie'))
  const late = at(1, sealed('plan', 'lie'))
  for (const batch of [...log, lastOf(alice), lie, late, other]) take(bob, batch)
  for (const batch of [lie, late]) take(alice, batch)
  for (const one of [alice, bob]) assert.deepEqual(entriesOf(one), [['other', 'kept'], ...honest])
})

test('nor does a number count whose batch was cleaned away', async () => {
  const { copies, alice, bob, at, sealed, revoke, send } = await scene()
  await revoke()
  copies.clock.nowMs += 1000
  await alice.vault.clean(0)
  assert.notEqual(alice.vault.replica.gaps.number, 0)
  pull(bob.vault, alice.vault)
  copies.clock.nowMs += 1000
  await send(bob, [at(1, sealed('plan', 'lie'))], { isInOrder: true })
  assert.deepEqual(entriesOf(bob), honest)
})

test('an old number does not let a revoked member withdraw its changes', async () => {
  const { alice, log, at, revoke } = await scene()
  await revoke()
  const batches = log.map(({ head }, i) => ({ seq: i + 1, id: sha256(head) }))
  take(alice, at(2, encodeWithdrawal({ instance, batches })))
  alice.vault.mergeAgain()
  assert.deepEqual(entriesOf(alice), honest)
})
