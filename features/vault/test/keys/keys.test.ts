import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { AgentKeys } from '@myelin/identity'
import { DataKeys, MemoryVaultStore, type Vault, type VaultStore } from '@myelin/vault'
import { unindexedChangesMax } from '../../src/limits.ts'
import { backupOf, meet, pull } from '../copies.ts'
import { members } from '../members.ts'
import { pair, Reader } from '../watch/readers.ts'

/** Ten keys share a prefix, and are written far apart. */
async function fill(vault: Vault, count: number): Promise<void> {
  for (let from = 0; from < count; from += 500)
    await vault.transaction((changes) => {
      for (let i = from; i < from + 500; i += 1) changes.set(`${i % (count / 10)}/${i}`, i)
    })
}

async function readsOf(store: VaultStore, work: () => unknown) {
  const methods = (['batch', 'cells', 'cell', 'keyPage', 'allCells'] as const).map((name) =>
    mock.method(store, name),
  )
  await work()
  const count = methods.reduce((sum, method) => sum + method.mock.callCount(), 0)
  const scans = methods.at(-1)?.mock.callCount()
  mock.restoreAll()
  return scans === 0 ? count : Number.POSITIVE_INFINITY
}

test('keys come in pages, and a limit has to be a whole number', async () => {
  const { alice } = await pair()
  for (const key of ['a', 'b/1', 'b/2', 'b/3', 'c']) await alice.set(key, 1)
  assert.deepEqual(alice.keys('b/', { limit: 2 }), ['b/1', 'b/2'])
  assert.deepEqual(alice.keys('b/', { after: 'b/2', limit: 2 }), ['b/3'])
  assert.deepEqual(alice.keys('b/', { limit: 0 }), [])
  assert.throws(() => alice.keys('', { limit: -1 }), { code: 'VAULT_INPUT' })
})

test('after a restart, each call reads a few rows of a large vault', {
  tags: ['slow'],
}, async () => {
  const { alice, bob, store, openAlice } = await pair()
  await fill(alice, 30_000)
  pull(bob, alice)
  await alice[Symbol.asyncDispose]()
  const calls: Record<string, (vault: Vault) => unknown> = {
    keys: (vault) => assert.equal(vault.keys('1234/').length, 10),
    get: (vault) => assert.equal(vault.get('1234/1234'), 1234),
    changes: async (vault) =>
      assert.equal((await new Reader(vault, { prefix: '77/', after: '' }).read()).length, 11),
    set: (vault) => vault.set('new', 1),
    catchUp: (vault) => pull(bob, vault),
  }
  for (const [name, call] of Object.entries(calls)) {
    const reads = await readsOf(store, () => call(openAlice()))
    assert.ok(reads < 30, `${name} has read ${reads} rows`)
  }
  assert.deepEqual(bob.keys(), openAlice().keys())
})

test('after a crash, the index reads only the last batches', { tags: ['slow'] }, async () => {
  const { alice, store, openAlice } = await pair()
  await fill(alice, 30_000)
  await alice.delete('1234/1234')
  const reads = await readsOf(store, () => assert.equal(openAlice().keys('1234/').length, 9))
  assert.ok(reads < unindexedChangesMax / 500 + 10, `${reads} rows`)
})

test('undoing the writes of a revoked member looks at few entries', {
  tags: ['slow'],
}, async () => {
  const { alice, bob, bobKeys, later } = await pair()
  await fill(alice, 10_000)
  pull(bob, alice)
  later()
  await bob.set('0/0', 'bob')
  await alice.permit(bobKeys.agent, [])
  const looks = mock.method(MemoryVaultStore.prototype, 'cell')
  pull(bob, alice)
  assert.equal(bob.get('0/0'), 0)
  assert.ok(looks.mock.callCount() < 1000)
  mock.restoreAll()
})

test('an index that is damaged or missing is built anew', async () => {
  const { alice, store, openAlice } = await pair()
  for (const key of ['a', 'b', 'c']) await alice.set(key, 1)
  await alice.delete('b')
  await alice[Symbol.asyncDispose]()
  const first = store.keyPage(0)
  for (const damage of [
    () => store.keepKeyPage(1, first),
    () => store.keepKeyPage(1, undefined),
    () => store.keepKeyPage(0, Uint8Array.of(1)),
  ]) {
    damage()
    assert.deepEqual(openAlice().keys(), ['a', 'c'])
  }
})

test('a saved index follows a revocation and cleaning', async () => {
  const { alice, bob, bobKeys, copies, later } = await pair()
  const keys = AgentKeys.generate(copies.random)
  await alice.permit(keys.agent, [{ may: ['read'] }])
  const carol = copies.open({ keys })
  await alice.set('a', 1)
  meet(alice, bob)
  later()
  await bob.delete('a')
  await bob.set('b', 1)
  pull(carol, bob)
  assert.deepEqual(carol.keys(), ['b'])
  await alice.permit(bobKeys.agent, [])
  pull(carol, alice)
  later()
  await carol.clean(-100_000)
  assert.deepEqual(carol.keys(), ['a'])
})

test('an entry that a liar has replaced by what cannot be opened is not listed', async () => {
  const { alice, sealed, signed, send, copies } = await members()
  assert.deepEqual(alice.vault.keys(), ['plan'])
  await send(alice, [signed(sealed('other', 'false', 'plan'))])
  await alice.vault.set('rest', 1)
  assert.deepEqual(alice.vault.keys('', { limit: 1 }), ['rest'])
  copies.clock.nowMs += 1
  await alice.vault.set('plan', 1)
  assert.deepEqual(alice.vault.keys(), ['plan', 'rest'])
})

test('a copy from before the journal lists entries whose key arrives later', async () => {
  const { copies, alice, bobKeys, store, dataKeys } = await pair()
  await alice.permit(bobKeys.agent, [])
  await alice.set('a', 1)
  const own = new DataKeys([[1, copies.key]])
  const old = copies.open({ store: backupOf(store), dataKeys: own })
  const reader = new Reader(old)
  assert.deepEqual(old.keys(), [])
  for (const key of dataKeys.entries()) own.add(...key)
  old.keysArrived()
  assert.deepEqual([old.keys(), await reader.read()], [['a'], [['set', 'a', 1]]])
})
