// What ends the work of others names the state that its writer had.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import type { Vault } from '@myelin/vault'
import { meet, pair, pull } from './copies.ts'
import { members } from './members.ts'
import { Reader } from './watch/readers.ts'

const updatesOf = (vault: Vault) => vault.updates('doc').map(([byte]) => byte)
const conflictsOf = (vault: Vault) =>
  vault.conflicts().map(({ key, value, reason }) => [key, value, reason])

for (const ending of ['set', 'delete'] as const)
  test(`a ${ending} ends only the updates that its writer had`, async () => {
    const { copies, alice, bob } = await pair()
    const readers = [new Reader(alice), new Reader(bob)]
    await bob.append('doc', Uint8Array.of(1))
    meet(alice, bob)
    await bob.append('doc', Uint8Array.of(2))
    copies.clock.nowMs += 1000
    for (const _twice of [1, 2])
      await (ending === 'set' ? alice.set('doc', 1) : alice.delete('doc'))
    await alice.clean(0)
    meet(alice, bob)
    await alice.clean(0)
    const carol = copies.open()
    pull(carol, alice)
    assert.deepEqual([alice, bob, carol].map(updatesOf), [[2], [2], [2]])
    for (const reader of readers) {
      await reader.read()
      reader.assertEqual()
    }
    await alice.set('doc', 2)
    meet(alice, bob)
    assert.deepEqual([alice, bob].map(updatesOf), [[], []])
  })

test('a snapshot keeps an update that arrives after its transaction has read', async () => {
  const { alice, bob } = await pair()
  await bob.append('doc', Uint8Array.of(1))
  meet(alice, bob)
  await alice.transaction(async (changes) => {
    const snapshot = updatesOf(alice)
    await bob.append('doc', Uint8Array.of(2))
    pull(alice, bob)
    changes.set('doc', snapshot)
  })
  meet(alice, bob)
  assert.deepEqual([alice, bob].map(updatesOf), [[2], [2]])
})

test('values that lost against a concurrent one are listed, until a writer has seen them', async () => {
  const { copies, alice, bob } = await pair()
  await alice.set('plan', 'first')
  meet(alice, bob)
  for (const value of ['draft', 'of bob']) await bob.set('plan', value)
  copies.clock.nowMs += 1000
  await alice.set('plan', 'of alice')
  meet(alice, bob)
  for (const vault of [alice, bob])
    assert.deepEqual(conflictsOf(vault), [['plan', 'of bob', 'concurrent']])
  assert.deepEqual(alice.conflicts('other'), [])
  await bob.set('plan', 'of both')
  meet(alice, bob)
  assert.deepEqual([alice, bob].map(conflictsOf), [[], []])
})

test('a revocation keeps the work that a reachable member has', async () => {
  const { alice, bob, carol } = await members('reachable', undefined, () => true)
  await bob.vault.set('work', 'done')
  meet(bob.vault, carol.vault)
  await alice.vault.permit(bob.keys.agent, [])
  meet(alice.vault, carol.vault)
  assert.deepEqual([alice.vault.get('work'), carol.vault.get('work')], ['done', 'done'])
})

test('work that a revocation drops is listed, outlasts cleaning, and can be recovered', async () => {
  const { copies, alice, bob, carol } = await members()
  await bob.vault.set('work', 'done')
  await bob.vault.add('count', 2)
  meet(bob.vault, carol.vault)
  copies.clock.nowMs += 60_000
  await alice.vault.permit(bob.keys.agent, [])
  meet(alice.vault, carol.vault)
  for (const { vault } of [alice, carol]) {
    await vault.clean(30_000)
    assert.deepEqual(conflictsOf(vault), [
      ['work', 'done', 'revoked'],
      ['count', 2, 'revoked'],
    ])
    assert.deepEqual([...vault.dropped()], [[bob.keys.agent, 2]])
  }
  await assert.rejects(carol.vault.recover(bob.keys.agent), { code: 'VAULT_FORBIDDEN' })
  assert.equal(await alice.vault.recover(bob.keys.agent), 2)
  await bob.vault.set('later', 'does not count')
  meet(bob.vault, carol.vault)
  meet(alice.vault, carol.vault)
  for (const { vault } of [alice, carol]) {
    assert.deepEqual(
      ['work', 'count', 'later'].map((key) => vault.get(key)),
      ['done', 2, undefined],
    )
    assert.equal(vault.may(bob.keys.agent, 'read'), false)
  }
})

test('a snapshot has no conflict with the one before it if an update arrives meanwhile', async () => {
  const { alice, bob } = await pair()
  await bob.set('text', 'first')
  meet(alice, bob)
  await bob.append('text', Uint8Array.of(1))
  await alice.transaction((changes) => {
    alice.updates('text')
    meet(alice, bob)
    changes.set('text', 'second')
  })
  assert.deepEqual([alice.updates('text'), alice.conflicts()], [[Uint8Array.of(1)], []])
})

test('a value that loses against a member from before the checkpoint is listed', async () => {
  const { copies, alice, bob } = await pair()
  for (const value of [1, 2, 3]) await bob.set('other', value)
  meet(alice, bob)
  await alice.set('plan', 'of alice')
  copies.clock.nowMs += 1000
  await bob.set('other', 4)
  pull(alice, bob)
  await alice.clean(0)
  await bob.set('plan', 'of bob')
  meet(alice, bob)
  assert.deepEqual(
    alice.conflicts().map(({ value }) => value),
    ['of alice'],
  )
})

test('a comparison that brings batches without their causes starts no other, or that would never end', async () => {
  const { alice, bob, carol, open } = await members()
  await bob.vault.set('of bob', 1)
  meet(bob.vault, carol.vault)
  await carol.vault.set('of carol', 2)
  meet(bob.vault, carol.vault)
  await alice.vault.permit(bob.keys.agent, [])
  const called: string[] = []
  const request = async (to: string) => {
    called.push(to)
    return new Uint8Array(0)
  }
  open(alice.keys, alice.store, { request })
  await bob.exchange.compare(alice.keys.agent)
  await setImmediate()
  assert.deepEqual(called, [])
})

test('a value that arrives while a transaction replaces it is listed', async () => {
  const { alice, bob } = await pair()
  await alice.transaction(async (changes) => {
    changes.get('plan')
    await bob.set('plan', 'of bob')
    pull(alice, bob)
    changes.set('plan', 'of alice')
  })
  assert.deepEqual(conflictsOf(alice), [['plan', 'of bob', 'concurrent']])
})

test('amounts after a reset count although their writer has cleaned before it knew', async () => {
  const { copies, alice, bob } = await pair()
  await bob.add('count', 100)
  meet(alice, bob)
  await alice.set('count', 0)
  copies.clock.nowMs += 1000
  for (let i = 0; i < 5; i += 1) await bob.add('count')
  await bob.clean(0)
  meet(alice, bob)
  assert.deepEqual([alice.get('count'), bob.get('count')], [5, 5])
})
