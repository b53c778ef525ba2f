import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AgentKeys } from '@myelin/identity'
import { DataKeys, MemoryVaultStore } from '@myelin/vault'
import { batchOf } from '../../src/batches/batch.ts'
import { vaultTables } from '../../src/feature/vault-tables.ts'
import { pageChangesMax } from '../../src/limits.ts'
import type { StoredBatch } from '../../src/ports.ts'
import { backupOf, meet, pull, pullBatches } from '../copies.ts'
import { members } from '../members.ts'
import { pair, Reader } from './readers.ts'

test('a reader begins at its call, and misses nothing while it is busy', async () => {
  const { alice } = await pair()
  await alice.set('task/0', 'before')
  const reader = new Reader(alice, { prefix: 'task/' })
  await alice.set('task/1', 'first')
  await alice.transaction((changes) => {
    for (let at = 0; at <= pageChangesMax; at += 1) changes.set(`row/${at}`, at)
  })
  await alice.set('task/1', 'second')
  await alice.delete('task/1')
  assert.deepEqual(await reader.read(), [
    ['set', 'task/1', 'first'],
    ['set', 'task/1', 'second'],
    ['delete', 'task/1', undefined],
  ])
})

test('a cursor goes on inside a transaction, also after a restart', async () => {
  const { alice, openAlice } = await pair()
  const reader = new Reader(alice)
  await alice.transaction((changes) => {
    for (const key of ['a', 'b', 'c']) changes.set(key, key)
  })
  await reader.read()
  const again = openAlice()
  await again.set('d', 'd')
  const resumed = new Reader(again, { after: reader.all[0]?.cursor })
  assert.deepEqual(
    (await resumed.read()).map(([, key]) => key),
    ['b', 'c', 'd'],
  )
  assert.deepEqual(resumed.all.slice(0, 2), reader.all.slice(1))
})

test('a change that arrives late and loses is left out', async () => {
  const { alice, bob, later } = await pair()
  const reader = new Reader(alice)
  await bob.transaction((changes) => {
    changes.set('a', 'old')
    changes.set('b', 'only')
  })
  later()
  await alice.set('a', 'new')
  meet(alice, bob)
  assert.deepEqual(await reader.read(), [
    ['set', 'a', 'new'],
    ['set', 'b', 'only'],
  ])
})

test('a change of a counter has the value of that moment, and the total of its writer', async () => {
  const { alice, bob, bobKeys, later } = await pair()
  const reader = new Reader(alice)
  await alice.set('n', 100)
  meet(alice, bob)
  later()
  await alice.add('n', 1)
  await bob.add('n', 20)
  meet(alice, bob)
  await alice.add('n', 2)
  await reader.read()
  assert.deepEqual(
    reader.all.map(({ value, amount, by }) => [value, amount, by]),
    [
      [100, undefined, alice.founder],
      [101, 1, alice.founder],
      [121, 20, bobKeys.agent],
      [123, 3, alice.founder],
    ],
  )
  assert.deepEqual(
    alice
      .history('n')
      .map(({ value }) => value)
      .sort(),
    [1, 100, 20, 3],
  )
})

test('writes that a revocation undoes are corrected by plain changes', async () => {
  const { copies, alice, bob, bobKeys, later } = await pair()
  const keys = AgentKeys.generate(copies.random)
  await alice.permit(keys.agent, [{ may: ['read'] }])
  const carol = copies.open({ keys })
  const reader = new Reader(carol)
  await alice.set('a', 'alice')
  meet(alice, bob)
  later()
  await bob.set('a', 'bob')
  await bob.set('b', 'bob')
  pull(carol, bob)
  assert.equal((await reader.read()).length, 3)
  await alice.permit(bobKeys.agent, [])
  pull(carol, alice)
  assert.deepEqual(await reader.read(), [
    ['set', 'a', 'alice'],
    ['delete', 'b', undefined],
  ])
  reader.assertEqual()
})

test('a change that its writer withdraws is undone, and then written again', async () => {
  const { copies, alice, bobKeys, later } = await pair()
  const store = new MemoryVaultStore()
  const early = copies.open({ keys: bobKeys, store, offsetMs: 3_600_000 })
  pull(early, alice)
  await early.set('a', 1)
  later()
  const bob = copies.open({ keys: bobKeys, store })
  const reader = new Reader(bob)
  await bob.set('b', 2)
  assert.deepEqual(await reader.read(), [
    ['delete', 'a', undefined],
    ['set', 'a', 1],
    ['set', 'b', 2],
  ])
})

test('changes take effect once, when their key arrives', async () => {
  const { copies, alice, bobKeys, dataKeys } = await pair()
  const [keys, own] = [AgentKeys.generate(copies.random), new DataKeys([[1, copies.key]])]
  await alice.permit(keys.agent, [{ may: ['read'] }])
  const carol = copies.open({ keys, dataKeys: own })
  const [quick, slow] = [new Reader(carol), new Reader(carol)]
  await alice.permit(bobKeys.agent, [])
  await alice.set('a', 1)
  pull(carol, alice)
  assert.deepEqual(await quick.read(), [])
  for (const key of dataKeys.entries()) own.add(...key)
  carol.keysArrived()
  carol.keysArrived()
  for (const reader of [quick, slow]) assert.deepEqual(await reader.read(), [['set', 'a', 1]])
})

test('an update whose key comes late is given once, also behind a late value', async () => {
  const { copies, alice, bob, dataKeys, later } = await pair()
  const [gone, keys] = [AgentKeys.generate(copies.random), AgentKeys.generate(copies.random)]
  for (const { agent } of [gone, keys]) await alice.permit(agent, [{ may: ['read'] }])
  const own = new DataKeys([[1, copies.key]])
  const carol = copies.open({ keys, dataKeys: own })
  const reader = new Reader(carol)
  await bob.set('a', 1)
  later()
  await alice.permit(gone.agent, [])
  await alice.append('a', Uint8Array.of(7))
  pull(alice, bob)
  pull(carol, alice)
  for (const key of dataKeys.entries()) own.add(...key)
  carol.keysArrived()
  assert.deepEqual(await reader.read(), [
    ['set', 'a', 1],
    ['append', 'a', Uint8Array.of(7)],
  ])
})

test('a value that came late takes effect when it is repaired', async () => {
  const { alice, bob, store } = await pair()
  const reader = new Reader(bob)
  await alice.set('a', 1)
  const whole = store.batch(store.size) as StoredBatch
  await alice.set('a', 2)
  const backup = { ...alice.replica, lackedBy: () => [store.batch(whole.place)] }
  await alice.clean(-1000)
  pullBatches(bob, { replica: backup } as unknown as typeof alice)
  assert.deepEqual(await reader.read(), [])
  const batch = batchOf({ ...whole, headBytes: whole.head })
  assert.ok(batch.ok)
  for (const lacked of bob.replica.valueless()) bob.replica.repair(lacked, batch.value)
  bob.replica.repaired()
  assert.deepEqual(await reader.read(), [['set', 'a', 1]])
})

test('a reader whose changes were cleaned gets a reset and the entries; one that kept up does not', async () => {
  const { alice, later } = await pair()
  const [quick, slow] = [new Reader(alice), new Reader(alice, { prefix: 'a' })]
  for (const [key, value] of [
    ['a1', 1],
    ['a1', 2],
    ['a2', 3],
    ['b', 4],
  ] as const)
    await alice.set(key, value)
  await quick.read()
  later()
  await alice.clean(0)
  assert.deepEqual(await slow.read(), [
    ['reset', 'a', undefined],
    ['set', 'a1', 2],
    ['set', 'a2', 3],
  ])
  assert.deepEqual(
    slow.all.map(({ cursor }) => cursor),
    ['', '', quick.cursor],
  )
  await alice.set('a3', 5)
  for (const reader of [quick, slow]) assert.deepEqual(await reader.read(), [['set', 'a3', 5]])
})

test('the cursor of another copy, or of what a restore has lost, gives a reset', async () => {
  const { alice, bob, store, openAlice } = await pair()
  await alice.set('a', 1)
  const backup = backupOf(store)
  const reader = new Reader(alice)
  await alice.set('lost', 2)
  await reader.read()
  const restored = openAlice(backup)
  await restored.set('b', 3)
  await restored.set('c', 4)
  meet(alice, bob)
  for (const vault of [restored, bob]) {
    const resumed = new Reader(vault, { after: reader.cursor })
    assert.equal((await resumed.read())[0]?.[0], 'reset')
    resumed.assertEqual()
  }
  assert.throws(() => alice.changes({ after: '17' }), { code: 'VAULT_INPUT' })
})

test('a reset of an empty vault has a cursor, and a long one takes in what changes meanwhile', async () => {
  const { alice } = await pair()
  const empty = new Reader(alice, { after: '' })
  assert.deepEqual(await empty.read(), [['reset', '', undefined]])
  assert.notEqual(empty.cursor, '')
  await alice.transaction((changes) => {
    for (let at = 0; at < pageChangesMax + 10; at += 1) changes.set(`row/${1000 + at}`, at)
  })
  const reader = new Reader(alice, { after: '' })
  await reader.read(5)
  await alice.delete('row/1001')
  await alice.set('row/0', 'before the others')
  await alice.append('row/9', Uint8Array.of(1))
  await reader.read()
  reader.assertEqual()
})

test('computing the entries anew gives a reset, and so does a change that cannot be opened', async () => {
  const { alice, sealed, signed, send } = await members()
  const reader = new Reader(alice.vault)
  alice.vault.mergeAgain()
  assert.deepEqual(await reader.read(), [
    ['reset', '', undefined],
    ['set', 'plan', 'true'],
  ])
  await send(alice, [signed(sealed('other', 'false', 'plan'))])
  assert.equal(alice.vault.get('plan'), undefined)
  assert.deepEqual(await reader.read(), [['reset', '', undefined]])
})

test('the dashboard names the writer whose change holds, not that of the last one', async () => {
  const { alice, bob, later } = await pair()
  await bob.set('a', 'old')
  later()
  await alice.set('a', 'new')
  meet(alice, bob)
  const [table] = vaultTables([{ name: 'notes', vault: alice }], (agent) => agent)
  assert.deepEqual(
    table?.rows.map(({ value, by }) => [value, by]),
    [['new', alice.founder]],
  )
})

test('a reader gets a change only when it is on the disk', async () => {
  const { openAlice, store } = await pair()
  const alice = openAlice()
  const disk = Promise.withResolvers<void>()
  store.settled = () => disk.promise
  const reader = new Reader(alice)
  const written = alice.set('a', 1)
  assert.deepEqual(await reader.read(), [])
  disk.resolve()
  await written
  assert.deepEqual(await reader.read(), [['set', 'a', 1]])
})

test('the loop ends without an error on its signal, and when the vault closes', async () => {
  const { alice } = await pair()
  const stop = new AbortController()
  const [stopped, closed] = [alice.changes({ signal: stop.signal }).next(), alice.changes().next()]
  stop.abort()
  assert.equal((await stopped).done, true)
  await alice[Symbol.asyncDispose]()
  assert.equal((await closed).done, true)
  assert.equal((await alice.changes().next()).done, true)
})

test('a callback of watch that throws harms neither the writer nor other callbacks', async () => {
  const { alice } = await pair()
  let calls = 0
  alice.watch(() => assert.fail('thrown'))
  alice.watch(() => Promise.reject(new Error('rejected')))
  alice.watch(() => void calls++)
  await alice.set('a', 1)
  assert.deepEqual([alice.get('a'), calls], [1, 1])
})

test('a reader from the start of a copy without a journal ends on the entries', async () => {
  const { alice, bob, store, openAlice, later } = await pair()
  await bob.set('a', 'old')
  await bob.add('n', 1)
  later()
  await alice.set('a', 'new')
  await alice.add('n', 2)
  meet(alice, bob)
  const old = backupOf(store)
  const { pages } = openAlice(old).feed
  const { changes } = pages.read(pages.first(), '')
  assert.deepEqual(
    changes.map(({ key, value }) => [key, value]),
    [
      ['a', 'new'],
      ['n', 2],
      ['n', 3],
    ],
  )
})
