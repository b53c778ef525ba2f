import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AgentKeys } from '@myelin/identity'
import { MemoryVaultStore } from '@myelin/vault'
import { backupOf, Copies, meet } from './copies.ts'

/** Returns a list that gets the state after each change of a store, as a crash would leave it. */
function statesOf(store: MemoryVaultStore): readonly MemoryVaultStore[] {
  const states: MemoryVaultStore[] = []
  store.write = (change) => {
    change()
    states.push(backupOf(store))
  }
  return states
}

const yearMs = 365 * 24 * 3_600_000

/** Copies of two agents whose clocks are a year ahead until `correct`. */
async function ahead() {
  const copies = new Copies()
  const [bobKeys, aliceKeys] = [
    AgentKeys.generate(copies.random),
    AgentKeys.generate(copies.random),
  ]
  const [aliceStore, bobStore] = [new MemoryVaultStore(), new MemoryVaultStore()]
  const alice = copies.open({ store: aliceStore, keys: aliceKeys })
  await alice.permit(bobKeys.agent, [{ may: ['read', 'write'] }])
  meet(alice, copies.open({ store: bobStore, keys: bobKeys }))
  return {
    alice: copies.open({ store: aliceStore, keys: aliceKeys, offsetMs: yearMs }),
    bob: copies.open({ store: bobStore, keys: bobKeys, offsetMs: yearMs }),
    bobStore,
    correct: (store = bobStore) => ({
      alice: copies.open({ store: aliceStore, keys: aliceKeys }),
      bob: copies.open({ store, keys: bobKeys }),
    }),
  }
}

test('changes that were dated in the future are written again, and counted once', async () => {
  const { alice, bob, correct } = await ahead()
  await bob.set('a', 1)
  await bob.add('sum', 2)
  await bob.add('sum', 3)
  meet(alice, bob)
  const now = correct()
  await now.bob.set('b', 1)
  meet(now.alice, now.bob)
  for (const vault of [now.alice, now.bob])
    assert.deepEqual([vault.get('a'), vault.get('sum'), vault.get('b')], [1, 5, 1])
})

test('a crash at any time neither loses nor repeats what is written again', async () => {
  const { bob, bobStore, correct } = await ahead()
  await bob.set('a', 1)
  await bob.add('sum', 2)
  await bob.add('sum', 3)
  const store = backupOf(bobStore)
  const states = statesOf(store)
  await correct(store).bob.set('b', 1)
  assert.ok(states.length > 5, `${states.length}`)
  for (const state of states) {
    const { bob: again } = correct(state)
    await again.set('c', 1)
    assert.deepEqual([again.get('a'), again.get('sum'), again.get('c')], [1, 5, 1])
  }
})

test('an agent withdraws no changes that it has lost with a restored backup', async () => {
  const { alice, bob, bobStore, correct } = await ahead()
  await bob.set('a', 'kept')
  const backup = backupOf(bobStore)
  await bob.set('b', 'lost')
  meet(alice, bob)
  const now = correct(backup)
  await now.bob.set('c', 'new')
  meet(now.alice, now.bob)
  assert.deepEqual(
    now.alice.keys().map((key) => [key, now.alice.get(key)]),
    [
      ['a', 'kept'],
      ['b', 'lost'],
      ['c', 'new'],
    ],
  )
})

test('an agent goes on after a backup whose last changes it has withdrawn since', async () => {
  const { bob, bobStore, correct } = await ahead()
  await bob.set('a', 'early')
  const backup = backupOf(bobStore)
  const now = correct()
  await now.bob.set('b', 'later')
  meet(now.alice, now.bob)
  const restored = correct(backup)
  meet(restored.alice, restored.bob)
  await restored.bob.set('c', 'restored')
  meet(restored.alice, restored.bob)
  for (const vault of [restored.alice, restored.bob])
    assert.deepEqual(vault.keys(), ['a', 'b', 'c'])
})

test('an agent with a late clock goes on when it has caught up with what it knows', async () => {
  const copies = new Copies()
  const alice = copies.open()
  const [keys, store] = [AgentKeys.generate(copies.random), new MemoryVaultStore()]
  await alice.permit(keys.agent, [{ may: ['read', 'write'] }])
  meet(alice, copies.open({ keys, store }))
  const late = copies.open({ keys, store, offsetMs: -3_600_000 })
  await late.set('a', 1)
  copies.clock.nowMs += 3_590_000
  await late.set('b', 1)
  assert.deepEqual(late.keys(), ['a', 'b'])
})
