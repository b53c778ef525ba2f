import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { MemoryVaultStore } from '@myelin/vault'
import { batchOf } from '../src/batches/batch.ts'
import { openBatchesMax } from '../src/limits.ts'
import { Copies, meet, pair, pull } from './copies.ts'

test('two copies that were changed apart become equal when they meet', async () => {
  const { copies, alice, bob } = await pair()
  await alice.set('task/1', { title: 'write', by: 'alice' })
  copies.clock.nowMs += 10
  await bob.set('task/1', { title: 'write', by: 'bob' })
  await bob.set('task/2', { title: 'test' })
  meet(alice, bob)
  for (const vault of [alice, bob]) {
    assert.deepEqual(vault.get('task/1'), { title: 'write', by: 'bob' })
    assert.deepEqual(vault.keys('task/'), ['task/1', 'task/2'])
  }
})

test('of two changes in the same moment, both copies keep the same one', async () => {
  const { copies, alice, bob } = await pair()
  copies.clock.nowMs += 10
  await Promise.all([alice.set('a', 'alice'), bob.set('a', 'bob')])
  meet(alice, bob)
  assert.equal(alice.get('a'), bob.get('a'))
})

test('each change has its key, kind, value, writer and time', async () => {
  verifies('R235')
  const { copies, alice, bob, keys } = await pair()
  await alice.set('a', 'written')
  copies.clock.nowMs += 5
  await bob.add('b', 3)
  await bob.delete('a')
  meet(alice, bob)
  const { changes } = await alice.changesAfter(0)
  const facts = changes.map(({ key, kind, value, by }) => ({ key, kind, value, by }))
  assert.deepEqual(facts, [
    { key: 'a', kind: 'set', value: 'written', by: alice.founder },
    { key: 'b', kind: 'add', value: 3, by: keys.agent },
    { key: 'a', kind: 'delete', value: undefined, by: keys.agent },
  ])
  assert.equal((changes[1]?.atMs ?? 0) - (changes[0]?.atMs ?? 0), 5)
})

test('what several agents add at the same time is all counted, once', async () => {
  const { alice, bob } = await pair()
  await Promise.all([alice.add('visits', 2), alice.add('visits'), bob.add('visits', 5)])
  meet(alice, bob)
  await bob.add('visits', -1)
  meet(alice, bob)
  meet(alice, bob)
  assert.equal(alice.get('visits'), 7)
  assert.equal(bob.get('visits'), 7)
})

test('a deleted entry stays away until someone stores a new value', async () => {
  const { alice, bob } = await pair()
  await alice.set('a', 1)
  meet(alice, bob)
  await bob.delete('a')
  meet(alice, bob)
  assert.equal(alice.get('a'), undefined)
  assert.deepEqual(alice.keys(), [])
  await alice.set('a', 2)
  await alice.add('a', 3)
  meet(alice, bob)
  assert.equal(bob.get('a'), 5)
})

test('an agent without permission can neither write here nor be heard there', async () => {
  verifies('R236')
  const { copies, alice } = await pair()
  const eve = copies.open()
  pull(eve, alice)
  await assert.rejects(eve.set('a', 1), { code: 'VAULT_FORBIDDEN' })
  // A program that does not ask for permission is refused by the others.
  eve.may = () => true
  await assert.rejects(eve.set('a', 1), { code: 'VAULT_FORBIDDEN' })
})

test('what an agent writes after its permission ended counts nowhere', async () => {
  verifies('R236')
  const { copies, alice, bob, keys } = await pair()
  await bob.set('a', 'known')
  meet(alice, bob)
  const carol = copies.open()
  pull(carol, bob)
  await alice.permit(keys.agent, [])
  await bob.set('a', 'late')
  assert.equal(bob.get('a'), 'late')
  // Carol hears of the change before she hears of the permit.
  pull(carol, bob)
  assert.equal(carol.get('a'), 'late')
  meet(alice, bob)
  pull(carol, alice)
  for (const vault of [alice, bob, carol]) assert.equal(vault.get('a'), 'known')
  await assert.rejects(bob.set('a', 'again'), { code: 'VAULT_FORBIDDEN' })
})

test('a change that is made while the one before ends is written, too', async () => {
  const { alice } = await pair()
  for (let turns = 0; turns < 12; turns += 1) {
    const { promise, resolve } = Promise.withResolvers<void>()
    const watching = alice.watch(async () => {
      watching[Symbol.dispose]()
      for (let turn = 0; turn < turns; turn += 1) await undefined
      resolve(alice.set('second', turns))
    })
    await alice.set('first', turns)
    await promise
    assert.equal(alice.get('second'), turns)
  }
})

test('a rule for a prefix permits only entries below it', async () => {
  const { alice, bob, keys } = await pair()
  await alice.permit(keys.agent, [{ may: ['read', 'write'], prefix: 'notes/' }])
  meet(alice, bob)
  await assert.rejects(bob.set('tasks/1', 1), { code: 'VAULT_FORBIDDEN' })
  await bob.set('notes/1', 1)
  meet(alice, bob)
  assert.equal(alice.get('notes/1'), 1)
})

test('a copy without replaced values still merges, and a new one gets the current values', async () => {
  const { copies, alice, bob } = await pair()
  for (let i = 0; i < 5; i += 1) await alice.set('a', i)
  await alice.set('b', 'stays')
  assert.deepEqual(await alice.clean(1), { batches: 0, removed: 0 }, 'nothing is old enough')
  copies.clock.nowMs += 60_000
  assert.deepEqual(await alice.clean(30_000), { batches: 4, removed: 0 })
  assert.deepEqual(
    alice.history('a').map(({ value }) => value),
    [4],
  )
  meet(alice, bob)
  assert.deepEqual([bob.get('a'), bob.get('b')], [4, 'stays'])
  assert.deepEqual((await alice.check()).damaged, [])
})

test('listing the keys reads each batch once', async () => {
  const store = new MemoryVaultStore()
  const alice = new Copies().open({ store })
  const batches = 2 * openBatchesMax
  for (let i = 0; i < batches; i += 1)
    await alice.transaction((changes) => {
      for (let j = 0; j < 10; j += 1) changes.set(`${i}/${j}`, j)
    })
  const reads = mock.method(store, 'batch')
  assert.equal(alice.keys().length, 10 * batches)
  assert.ok(reads.mock.callCount() <= batches, `${reads.mock.callCount()} reads`)
})

test('a batch that is missing in a damaged copy is no fork when it comes again', async () => {
  const store = new MemoryVaultStore()
  const alice = new Copies().open({ store })
  for (const key of ['a', 'b', 'c']) await alice.set(key, 1)
  const { head: headBytes, signature, content } = store.batch(2) ?? assert.fail()
  store.removeBatch(2)
  const again = batchOf({ headBytes, signature, content })
  assert.ok(again.ok)
  assert.deepEqual(alice.replica.take(again.value), { ok: false, fault: 'batch_known' })
  assert.deepEqual((await alice.check()).damaged, [{ log: 1, seq: 2, place: 2 }])
})
