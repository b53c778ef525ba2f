// Vaults with several owners.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { batchOf, encodePermits } from '@myelin/vault'
import { backupOf, meet, pull } from './copies.ts'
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

test('an owner whose removal all members know erases nothing by removing its remover', async () => {
  const { alice, bob, carol, dia } = await owned()
  await carol.vault.set('plan', 'of carol')
  await sync(alice, bob, carol, dia)
  await bob.vault.permit(alice.keys.agent, [])
  await sync(bob, carol, dia)
  await alice.vault.set('plan', 'of alice')
  await alice.vault.permit(bob.keys.agent, write)
  await alice.vault.clean(0)
  await sync(alice, bob, carol, dia)
  for (const one of [bob, carol, dia]) assert.equal(one.vault.replica.gaps.number, 0)
  for (const one of [bob, carol, dia]) {
    await one.vault.clean(0)
    assert.deepEqual(
      [one.vault.owners(), entriesOf(one)],
      [[bob.keys.agent], [['plan', 'of carol']]],
    )
  }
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

test('what a checkpoint has built on stays when another owner revokes its writer without knowing', async () => {
  const { alice, bob, carol, dia } = await owned()
  await carol.vault.set('plan', 'of carol')
  await sync(carol, bob)
  await bob.vault.clean(0)
  await carol.vault.set('later', 'dropped')
  await sync(carol, dia)
  await alice.vault.permit(carol.keys.agent, [])
  for (const _round of [1, 2]) await sync(alice, bob, dia)
  for (const one of [alice, bob, dia]) assert.deepEqual(entriesOf(one), [['plan', 'of carol']])
})

test('the checkpoint of a lost owner that only a member has is reported, and can be accepted', async () => {
  let isConnected = false
  const { alice, bob, carol } = await members('disputed', undefined, () => isConnected)
  await alice.vault.permit(bob.keys.agent, own)
  await sync(alice, bob, carol)
  for (const value of [1, 2, 3]) await alice.vault.set('plan', value)
  await alice.vault.clean(0)
  await sync(alice, carol)
  await carol.vault.set('work', 'of carol')
  await bob.vault.permit(alice.keys.agent, [])
  await sync(bob, carol)
  assert.deepEqual(bob.vault.replica.gaps.disputed(), [alice.keys.agent])
  isConnected = true
  await bob.vault.recover(alice.keys.agent)
  isConnected = false
  await sync(bob, carol)
  for (const one of [bob, carol]) {
    assert.deepEqual(entriesOf(one), [
      ['plan', 3],
      ['work', 'of carol'],
    ])
    assert.deepEqual(one.vault.replica.gaps.disputed(), [])
  }
})

/** Dia signs permits as she likes, after she has been an owner, and an uninformed member passes them on. */
async function formerOwner(end: (scene: Awaited<ReturnType<typeof owned>>) => Promise<unknown>) {
  const scene = await owned()
  const { alice, bob, carol, dia, signed, copies } = scene
  await alice.vault.permit(dia.keys.agent, own)
  await sync(alice, bob, carol, dia)
  await end(scene)
  const forge = async (...permits: Parameters<typeof encodePermits>[0]) => {
    copies.clock.nowMs += 1000
    const { head: headBytes, ...rest } = signed(encodePermits(permits), { permits: 5 })
    const batch = batchOf({ ...rest, headBytes })
    assert.ok(batch.ok && carol.vault.replica.take(batch.value).ok)
    await sync(alice, bob, carol)
  }
  return { ...scene, forge }
}

test('a removed owner cannot give itself rights by resigning', async () => {
  const { alice, dia, forge } = await formerOwner(async ({ alice, bob, carol, dia }) => {
    await alice.vault.permit(dia.keys.agent, [])
    await sync(alice, bob, carol)
  })
  await forge({ version: 7, agent: dia.keys.agent, rules: write, cuts: [], after: [6], keeps: [] })
  assert.equal(alice.vault.may(dia.keys.agent, 'read'), false)
})

test('an owner that has handed over cannot void that by an earlier resignation', async () => {
  const { alice, carol, dia, forge } = await formerOwner(async ({ alice, bob, carol, dia }) => {
    await dia.vault.permit(carol.keys.agent, own)
    await dia.vault.permit(dia.keys.agent, write)
    await sync(dia, alice, bob, carol)
  })
  await forge({ version: 6, agent: dia.keys.agent, rules: write, cuts: [], after: [], keeps: [] })
  assert.ok(alice.vault.owners().includes(carol.keys.agent))
})

test('void permits neither block reading nor stop new keys', async () => {
  const { alice, bob, carol, forge } = await formerOwner(async ({ alice, bob, carol, dia }) => {
    await alice.vault.permit(dia.keys.agent, write)
    await sync(alice, bob, carol)
  })
  const named = { agent: carol.keys.agent, rules: write, cuts: [], keys: [new Uint8Array(32)] }
  await forge({ ...named, version: 7, epoch: 1 }, { ...named, version: 8, epoch: 0xffff })
  await alice.vault.permit(carol.keys.agent, [])
  await alice.vault.set('later', 1)
  await sync(alice, bob)
  assert.deepEqual([bob.vault.keys(), bob.vault.lack], [['later', 'plan'], undefined])
  meet(alice.vault, carol.vault)
  assert.deepEqual(carol.vault.replica.entries.changesOf('later'), [])
})

test('a recovery leaves out what a lost owner has sealed with a key that no member has', async () => {
  const { alice, bob, carol, dia } = await owned()
  await alice.vault.set('plan', 'readable')
  await sync(alice, bob, carol)
  await bob.vault.set('work', 'of bob')
  await bob.vault.permit(dia.keys.agent, [])
  await bob.vault.set('plan', 'sealed with the key of bob')
  await alice.vault.permit(bob.keys.agent, [])
  pull(alice.vault, bob.vault)
  assert.equal(await alice.vault.recover(bob.keys.agent), 1)
  await sync(alice, carol)
  for (const one of [alice, carol])
    assert.deepEqual(entriesOf(one), [
      ['plan', 'readable'],
      ['work', 'of bob'],
    ])
})

test('the key of a lost owner does not keep members from later ones', async () => {
  const { alice, bob, carol, dia } = await owned()
  await bob.vault.permit(dia.keys.agent, [])
  pull(alice.vault, bob.vault)
  await alice.vault.permit(bob.keys.agent, [])
  await alice.vault.set('later', 1)
  await sync(alice, carol)
  assert.deepEqual([carol.vault.keys(), carol.vault.lack], [['later', 'plan'], undefined])
})
