// Cleaning by an owner erases values and deletions for good.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Vault, verifyProof } from '@myelin/vault'
import { isTrimmed, readMarks } from '../src/batches/content.ts'
import { gapsBytesMax } from '../src/limits.ts'
import type { StoredBatch } from '../src/ports.ts'
import { meet, pair, pull } from './copies.ts'
import { entriesOf, lastOf, members } from './members.ts'
import { Reader } from './watch/readers.ts'

const valuesIn = ({ replica, size }: Vault) =>
  replica.entries.changesIn(1, size).map(({ value }) => Buffer.from(value).toString('latin1'))
const hasSecret = (vault: Vault) => valuesIn(vault).some((value) => value.includes('secret'))
const bytesFor = (from: Vault) =>
  from.replica
    .lackedBy([], { limit: 1e6 })
    .reduce((sum, { content }) => sum + 250 + content.length, 0) +
  (from.replica.gaps.bytes?.length ?? 0)

async function withSecret(vault: Vault) {
  await vault.transaction((changes) => {
    changes.set('token', 'secret')
    changes.set('title', 'plan')
  })
}

test('a deleted value goes from a batch that stays, and the rest can still be proved', async () => {
  const { copies, alice, bob } = await pair()
  await withSecret(alice)
  await alice.delete('token')
  meet(alice, bob)
  await alice.clean(0)
  pull(bob, alice)
  const carol = copies.open()
  pull(carol, bob)
  assert.deepEqual([alice, bob, carol].map(hasSecret), [false, true, false], 'Bob has not cleaned')
  await bob.clean(3_600_000)
  for (const vault of [alice, bob, carol]) {
    assert.equal(hasSecret(vault), false)
    assert.deepEqual([vault.keys(), vault.lack, vault.history('token')], [['title'], undefined, []])
    const proven = verifyProof(await vault.prove('title'))
    assert.deepEqual(proven.ok && [proven.value.value, proven.value.by], ['plan', alice.founder])
    assert.deepEqual(await vault.check(), {
      batches: vault.size,
      damaged: [],
      areEntriesWhole: true,
    })
  }
})

test('a first sync does not grow with the tasks that have come and gone', {
  tags: ['slow'],
}, async () => {
  const { alice } = await pair()
  const sizes = []
  for (let task = 0; task < 1500; task += 1) {
    await alice.set(`task/${task}`, 'text')
    if (task >= 20) await alice.delete(`task/${task - 20}`)
    if (task !== 149 && task !== 1499) continue
    await alice.clean(0)
    sizes.push(bytesFor(alice))
  }
  assert.ok((sizes[1] as number) < 1.1 * (sizes[0] as number), sizes.join(' '))
})

test('a member from before the checkpoint keeps its work, and brings nothing back', async () => {
  const { copies, alice, bob } = await pair()
  await withSecret(bob)
  await alice.set('done', 'secret')
  await alice.set('renamed', 'old')
  meet(alice, bob)
  const reader = new Reader(bob, { after: '' })
  await reader.read()
  await bob.set('offline', 'work')
  for (const key of ['token', 'done']) await alice.delete(key)
  await alice.set('renamed', 'new')
  await alice.clean(0)
  bob.replica.takeGaps(alice.replica.gaps.bytes as Uint8Array)
  assert.equal(bob.get('renamed'), 'old', 'until its replacement is here')
  meet(alice, bob)
  const carol = copies.open()
  pull(carol, bob)
  for (const vault of [alice, bob, carol])
    assert.deepEqual(
      vault.keys().map((key) => vault.get(key)),
      ['work', 'new', 'plan'],
    )
  assert.deepEqual([alice, carol].map(hasSecret), [false, false])
  await reader.read()
  reader.assertEqual()
})

test('an erased deletion is no news for a reader of changes', async () => {
  const { alice } = await pair()
  await alice.set('a', 1)
  await alice.delete('a')
  const reader = new Reader(alice)
  await alice.clean(0)
  await alice.set('b', 2)
  await reader.read()
  assert.deepEqual(
    reader.all.map(({ kind, key }) => `${kind} ${key}`),
    ['set b'],
  )
})

test('a deleted counter does not get its old amounts back from a member that was away', async () => {
  const { copies, alice, bob } = await pair()
  await bob.add('count', 100)
  await bob.set('other', 1)
  meet(alice, bob)
  await alice.delete('count')
  await alice.clean(0)
  copies.clock.nowMs += 1000
  for (const amount of [1, 2]) await bob.add('count', amount)
  pull(alice, bob)
  await alice.clean(0)
  assert.equal(alice.get('count'), 3)
  meet(alice, bob)
  assert.equal(bob.get('count'), 3)
})

test('a member that changes what is left of a batch hides nothing, and another supplies it', async () => {
  const { alice, bob, carol, send } = await members()
  await withSecret(alice.vault)
  const position = alice.store.size
  await alice.vault.set('token', 'new')
  await alice.vault.clean(0)
  const batch = alice.store.batch(position) as StoredBatch
  assert.ok(isTrimmed(batch.content) && readMarks(batch.content).ok)
  const content = batch.content.map((byte, at) =>
    at === batch.content.length - 1 ? byte ^ 1 : byte,
  )
  await send(bob, [{ ...batch, content }, lastOf(alice)])
  assert.throws(() => bob.vault.get('title'), { code: 'VAULT_UNKNOWN' })
  for (const one of [bob, carol]) await one.exchange.compare(alice.keys.agent)
  assert.deepEqual([entriesOf(bob), bob.vault.lack], [entriesOf(carol), undefined])
  assert.equal(bob.vault.get('title'), 'plan')
})

test('a member fetches a value that it has cleaned if what had replaced it is dropped', async () => {
  const { alice, bob, carol } = await members()
  await bob.vault.set('plan', 'of bob')
  await carol.exchange.compare(bob.keys.agent)
  await carol.vault.clean(0)
  await alice.vault.permit(bob.keys.agent, [])
  await carol.exchange.compare(alice.keys.agent)
  assert.deepEqual([carol.vault.get('plan'), carol.vault.lack], ['true', undefined])
})

test('a checkpoint that would be too long leaves a correct vault', async () => {
  const { copies, alice, bob, carol } = await members()
  const { vault, keys } = alice
  // The gaps of a log that no copy has leave room for a few more.
  const after = new Uint8Array(16)
  const gaps = Array.from({ length: gapsBytesMax / 32 - 40 }, (_, i) => {
    return { first: 2 * i + 1, last: 2 * i + 1, after }
  })
  const log = { writer: new Uint8Array(32), instance: new Uint8Array(8), before: 1, gaps }
  const signer = {
    agent: keys.agent,
    publicKey: keys.publicKey,
    sign: (bytes: Uint8Array) => keys.sign(bytes),
  }
  vault.replica.takeGaps(
    await vault.replica.gaps.sign([log], { nowMs: copies.clock.nowMs, signer }),
  )
  for (let task = 0; task < 60; task += 1) {
    await vault.set(`done/${task}`, 'secret')
    await vault.set(`open/${task}`, task)
  }
  meet(vault, bob.vault)
  for (let task = 0; task < 60; task += 1) await vault.delete(`done/${task}`)
  const entries = entriesOf(alice)
  await vault.clean(0)
  const listed = vault.replica.gaps.all().flatMap((one) => one.gaps).length - gaps.length
  assert.ok(listed > 0 && listed < 60, `${listed} further gaps are listed`)
  assert.ok((vault.replica.gaps.bytes as Uint8Array).length <= gapsBytesMax)
  for (const one of [alice, bob, carol]) {
    if (one !== alice) await one.exchange.compare(keys.agent)
    await one.vault.clean(0)
    assert.deepEqual(
      [entriesOf(one), one.vault.lack, hasSecret(one.vault)],
      [entries, undefined, false],
    )
    const { damaged, areEntriesWhole } = await one.vault.check()
    assert.deepEqual([damaged, areEntriesWhole], [[], true])
  }
})

test('a member keeps the updates that a concurrent snapshot can bring back', async () => {
  const { copies, alice, bob } = await pair()
  await bob.append('text', Uint8Array.of(1))
  await bob.set('text', 'of bob')
  await bob.clean(0)
  copies.clock.nowMs += 1000
  await alice.set('text', 'of alice')
  meet(alice, bob)
  for (const vault of [alice, bob])
    assert.deepEqual([vault.updates('text'), vault.lack], [[Uint8Array.of(1)], undefined])
})

test('a reader of changes gets no update twice when its batch is completed', async () => {
  const { alice, bob, carol } = await members()
  const reader = new Reader(carol.vault, { after: '' })
  await carol.vault.transaction((changes) => {
    changes.set('plan', 'of carol')
    changes.append('text', Uint8Array.of(1))
  })
  for (const { keys } of [alice, bob]) await carol.exchange.compare(keys.agent)
  await bob.vault.set('plan', 'of bob')
  await carol.exchange.compare(bob.keys.agent)
  await reader.read()
  await carol.vault.clean(0)
  await alice.vault.permit(bob.keys.agent, [])
  await carol.exchange.compare(alice.keys.agent)
  await reader.read()
  reader.assertEqual()
})

test('a member erases from its own copy what an owner has, without changing the format', async () => {
  const { alice, bob } = await members()
  await withSecret(bob.vault)
  await bob.vault.delete('token')
  assert.equal((await bob.vault.clean(0)).kept, 1, 'no other copy has the rest of its batch')
  await bob.exchange.compare(alice.keys.agent)
  await bob.vault.clean(0)
  assert.deepEqual([hasSecret(bob.vault), bob.vault.replica.needsSecondFormat], [false, false])
})
