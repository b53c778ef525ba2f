// Vaults with several owners.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { backupOf, meet } from './copies.ts'
import { entriesOf, type Member, members } from './members.ts'

const own = [{ may: ['own'] }] as const
const write = [{ may: ['read', 'write'] }] as const

async function sync(...all: Member[]) {
  for (const _round of [1, 2, 3])
    for (const one of all)
      for (const other of all) if (one !== other) await one.exchange.compare(other.keys.agent)
}

/** Alice and Bob own the vault, and all have met. */
async function owned() {
  const scene = await members('owners')
  const dia = scene.liar
  const { alice, bob, carol } = scene
  await alice.vault.permit(bob.keys.agent, own)
  await sync(alice, bob, carol, dia)
  return { ...scene, dia }
}

test('a second owner removes a lost founder, cleans, and shares the vault', async () => {
  const { alice, bob, carol, open } = await owned()
  await bob.vault.permit(alice.keys.agent, [])
  await bob.vault.set('gone', 1)
  await bob.vault.delete('gone')
  await bob.vault.permit(carol.keys.agent, own)
  await sync(bob, carol)
  await carol.vault.set('after', 2)
  await carol.vault.clean(0)
  const eve = open()
  await carol.vault.permit(eve.keys.agent, write)
  await sync(eve, carol, bob)
  await alice.vault.set('of a thief', 3)
  await alice.vault.permit(open().keys.agent, write)
  await sync(alice, eve, carol, bob)
  for (const one of [bob, carol, eve]) {
    assert.deepEqual(entriesOf(one), [
      ['after', 2],
      ['plan', 'true'],
    ])
    assert.deepEqual(one.vault.owners(), [bob.keys.agent, carol.keys.agent])
  }
  assert.equal(alice.vault.get('after'), undefined)
})

test('owners that revoke two readers at once end with a key that neither has', async () => {
  const { alice, bob, carol, dia, open } = await owned()
  const eve = open()
  await alice.vault.permit(eve.keys.agent, write)
  await sync(alice, bob, eve)
  await alice.vault.permit(carol.keys.agent, [])
  await bob.vault.permit(dia.keys.agent, [])
  await alice.vault.set('of alice', 1)
  await bob.vault.set('of bob', 2)
  await sync(alice, dia)
  await sync(bob, carol)
  await sync(alice, bob, eve)
  await eve.vault.set('later', 3)
  await sync(alice, bob, eve)
  for (const one of [alice, bob, eve])
    assert.deepEqual(
      [one.vault.keys(), one.vault.lack],
      [['later', 'of alice', 'of bob', 'plan'], undefined],
    )
  for (const one of [carol, dia]) {
    meet(one.vault, eve.vault)
    assert.ok(!one.vault.replica.entries.changesOf('later').length)
  }
})

test('a revocation also ends what another owner grants without knowing of it', async () => {
  const { alice, bob, carol, dia } = await owned()
  await alice.vault.permit(carol.keys.agent, [])
  await bob.vault.permit(dia.keys.agent, [{ may: ['read'] }])
  await bob.vault.permit(carol.keys.agent, write)
  await sync(alice, bob)
  assert.deepEqual(
    [alice, bob].map(({ vault }) => vault.may(carol.keys.agent, 'read')),
    [false, false],
  )
  await bob.vault.permit(carol.keys.agent, write)
  await sync(alice, bob)
  assert.deepEqual(
    [alice, bob].map(({ vault }) => vault.may(carol.keys.agent, 'read')),
    [true, true],
  )
})

test('of two owners that remove each other, the earlier one remains at every copy', async () => {
  const { alice, bob, carol, dia } = await owned()
  await bob.vault.permit(alice.keys.agent, [])
  await alice.vault.permit(bob.keys.agent, [])
  await sync(bob, carol)
  await sync(alice, dia)
  await sync(carol, dia, alice)
  await alice.vault.set('after', 1)
  await sync(carol, dia, alice)
  for (const { vault } of [alice, carol, dia])
    assert.deepEqual([vault.owners(), vault.get('after')], [[alice.keys.agent], 1])
})

test('a handover needs a reachable reader, and an old backup of the founder cannot undo it', async () => {
  let isConnected = false
  const { alice, bob, carol, open } = await members('handover', undefined, () => isConnected)
  const backup = backupOf(alice.store)
  await assert.rejects(alice.vault.handOver(bob.keys.agent), { code: 'VAULT_FORBIDDEN' })
  isConnected = true
  await alice.vault.handOver(bob.keys.agent)
  isConnected = false
  await assert.rejects(alice.vault.permit(carol.keys.agent, []), { code: 'VAULT_FORBIDDEN' })
  await assert.rejects(bob.vault.permit(bob.keys.agent, []), /last owner/)
  await alice.vault.set('still writes', 1)
  await sync(alice, bob)
  const restored = open(alice.keys, backup)
  await restored.vault.permit(bob.keys.agent, [])
  await sync(restored, bob, carol)
  for (const { vault } of [bob, carol])
    assert.deepEqual([vault.owners(), vault.get('still writes')], [[bob.keys.agent], 1])
})

test('a removed owner cannot erase with a checkpoint', async () => {
  const { alice, bob, carol } = await owned()
  await alice.vault.permit(bob.keys.agent, write)
  await sync(alice, carol)
  await bob.vault.set('plan', 'other')
  await bob.vault.clean(0)
  assert.equal(carol.vault.replica.takeGaps(bob.vault.replica.gaps.bytes as Uint8Array), true)
  assert.equal(carol.vault.replica.gaps.number, 0)
})

test('an owner cannot be limited, and a permit for the only founder changes nothing', async () => {
  const { alice, bob } = await members()
  await assert.rejects(alice.vault.permit(bob.keys.agent, [{ may: ['own'], prefix: 'a' }]), {
    code: 'VAULT_INPUT',
  })
  await alice.vault.permit(alice.keys.agent, write)
  await alice.vault.permit(bob.keys.agent, own)
  assert.deepEqual(alice.vault.owners(), [alice.keys.agent, bob.keys.agent])
})

test('the revocation of an owner that has handed over keeps what it had permitted', async () => {
  const { alice, bob, carol, dia } = await owned()
  await alice.vault.permit(alice.keys.agent, write)
  await sync(alice, bob)
  await bob.vault.permit(alice.keys.agent, [])
  await sync(bob, carol, dia)
  for (const { vault } of [bob, carol, dia]) {
    assert.deepEqual(vault.owners(), [bob.keys.agent])
    assert.equal(vault.may(carol.keys.agent, 'write'), true)
  }
})

test('of owners that all resign at once, one remains', async () => {
  const { alice, bob, carol } = await owned()
  for (const { vault, keys } of [alice, bob]) await vault.permit(keys.agent, write)
  await sync(alice, bob, carol)
  assert.equal(carol.vault.owners().length, 1)
  for (const { vault } of [alice, bob]) assert.deepEqual(vault.owners(), carol.vault.owners())
})

test('an agent whose ownership a concurrent revocation has ended admits no other', async () => {
  const { alice, bob, carol, dia, open } = await owned()
  await alice.vault.permit(carol.keys.agent, [])
  await bob.vault.permit(dia.keys.agent, write)
  await bob.vault.permit(carol.keys.agent, own)
  await sync(bob, carol)
  const eve = open()
  await carol.vault.permit(eve.keys.agent, write)
  await sync(carol, bob)
  await sync(alice, bob)
  for (const { vault } of [alice, bob])
    assert.deepEqual(
      [carol, eve].map(({ keys }) => vault.may(keys.agent, 'read')),
      [false, false],
    )
})
