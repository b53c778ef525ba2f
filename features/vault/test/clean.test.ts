import assert from 'node:assert/strict'
import { test } from 'node:test'
import { equalBytes } from '@myelin/base'
import { AgentKeys } from '@myelin/identity'
import { verifies } from '@myelin/testkit'
import { MemoryVaultStore, type Vault, verifyProof } from '@myelin/vault'
import { backupOf, Copies, meet, pull, pullBatches } from './copies.ts'

/** A copy of the founder with the same few entries changed again and again, and one of a member. */
async function busy(changes: number) {
  const copies = new Copies()
  const stores = [new MeasuredStore(), new MeasuredStore()] as const
  const alice = copies.open({ store: stores[0] })
  const keys = AgentKeys.generate(copies.random)
  const bob = copies.open({ store: stores[1], keys })
  await alice.permit(keys.agent, [{ may: ['read', 'write'] }])
  await alice.set('first', 'stays')
  meet(alice, bob)
  for (let i = 0; i < changes; i += 1) {
    copies.clock.nowMs += 1000
    const writer = i % 3 === 0 ? bob : alice
    await writer.transaction((change) => {
      change.set(`key/${i % 5}`, i)
      if (i % 2 === 0) change.add('sum', 1)
    })
    if (i % 50 === 0) meet(alice, bob)
  }
  meet(alice, bob)
  return { copies, alice, bob, stores, keys }
}

/** Knows how much is in it. */
class MeasuredStore extends MemoryVaultStore {
  readonly #records = new Map<string, number>()

  override keepRecord(name: string, value: Uint8Array): void {
    super.keepRecord(name, value)
    this.#records.set(name, value.length)
  }

  override removeRecord(name: string): void {
    super.removeRecord(name)
    this.#records.delete(name)
  }

  get byteLength(): number {
    let bytes = [...this.#records].reduce((sum, [name, length]) => sum + name.length + length, 0)
    for (let place = 1; place <= this.size; place += 1) {
      const batch = this.batch(place)
      bytes += (batch?.head.length ?? 0) + (batch?.content.length ?? 0)
    }
    return bytes
  }
}

const entriesOf = (vault: Vault) => vault.keys().map((key) => [key, vault.get(key)])

test('what newer changes have replaced is deleted as a whole, first by the founder', {
  tags: ['slow'],
}, async () => {
  verifies('R255')
  const { copies, alice, bob, stores } = await busy(600)
  const before = entriesOf(alice)
  assert.deepEqual((await bob.clean(0)).removed, 0, 'the founder has not said what is gone')
  const { removed } = await alice.clean(1000)
  assert.ok(removed > 400, `${removed}`)
  pull(bob, alice)
  assert.ok((await bob.clean(1000)).removed > 400)
  for (const vault of [alice, bob]) {
    assert.deepEqual(entriesOf(vault), before)
    assert.deepEqual(await vault.check(), {
      batches: vault.size,
      damaged: [],
      areEntriesWhole: true,
    })
  }
  // A new copy gets what is left, and then changes from both.
  const carol = copies.open()
  assert.deepEqual(pull(carol, alice), [])
  assert.deepEqual(entriesOf(carol), before)
  await bob.add('sum', 5)
  await alice.set('key/1', 'new')
  meet(alice, bob)
  pull(carol, bob)
  assert.deepEqual(entriesOf(carol), entriesOf(alice))
  assert.equal(carol.get('sum'), 305)
  // Opened again, the copy is the same.
  const again = copies.open({ store: stores[0] })
  assert.deepEqual(entriesOf(again), entriesOf(alice))
})

test('a value that was replaced lately stays, however old it is', async () => {
  const copies = new Copies()
  const alice = copies.open()
  const valuesOf = (key: string) => alice.history(key).map(({ value }) => value)
  await alice.set('a', 'oldest')
  await alice.set('a', 'old')
  copies.clock.nowMs += 60_000
  await alice.set('a', 'new')
  await alice.clean(30_000)
  assert.deepEqual(valuesOf('a'), ['old', 'new'])
  copies.clock.nowMs += 60_000
  await alice.clean(30_000)
  assert.deepEqual(valuesOf('a'), ['new'])
})

test('a copy without the list of gaps refuses what comes after one', {
  tags: ['slow'],
}, async () => {
  const { copies, alice } = await busy(600)
  await alice.clean(1000)
  const carol = copies.open()
  assert.ok(pullBatches(carol, alice).includes('batch_missing'))
})

test('a copy that was away gets only what is left', { tags: ['slow'] }, async () => {
  const { copies, alice, bob, keys } = await busy(300)
  for (let i = 0; i < 400; i += 1) {
    copies.clock.nowMs += 1000
    await alice.set(`key/${i % 5}`, -i)
  }
  await alice.clean(1000)
  await bob.set('written', 'while away')
  assert.deepEqual(pull(bob, alice), [])
  assert.deepEqual(pull(alice, bob), [])
  assert.deepEqual(entriesOf(bob), entriesOf(alice))
  assert.equal(alice.get('written'), 'while away')
  assert.equal(alice.may(keys.agent, 'write'), true)
})

test('entries are proved after their neighbours were removed, and the tree stays small', {
  tags: ['slow'],
}, async () => {
  verifies('R255')
  const { copies, alice, stores } = await busy(600)
  const [store] = stores
  const root = (await alice.prove('first')).receipt
  await alice.clean(1000)
  // The clock has not moved, so the same tree gives the same receipt.
  assert.equal((await alice.prove('first')).receipt, root)
  const sizes: number[] = []
  for (let round = 0; round < 3; round += 1) {
    for (let i = 0; i < 512; i += 1) {
      copies.clock.nowMs += 1000
      await alice.set(`key/${i % 5}`, i)
    }
    await alice.clean(1000)
    for (const key of ['first', 'key/1', 'sum'])
      assert.equal(verifyProof(await alice.prove(key)).ok, true, key)
    sizes.push(store.byteLength)
  }
  assert.ok(Math.max(...sizes) < 1.2 * Math.min(...sizes), sizes.join(' '))
})

test('what is gone stays gone, also when less is old enough the next time', async () => {
  const { copies, alice, bob } = await busy(300)
  const [log] = alice.replica.logs.all()
  assert.ok(log)
  // It replaces the first value long ago, and reaches Alice only after she has cleaned.
  await bob.set('first', 'replaced')
  copies.clock.nowMs += 60_000
  await alice.clean(1000)
  const known = alice.replica.gaps.of(log)
  pull(alice, bob)
  await alice.clean(20_000)
  assert.notEqual(alice.replica.gaps.of(log), known)
  pull(bob, alice)
  assert.equal(bob.replica.gaps.of(log)?.before, known?.before)
})

test('only the founder can say what is gone', async () => {
  const { copies, alice, bob, keys } = await busy(300)
  await alice.clean(1000)
  const signer = {
    agent: keys.agent,
    publicKey: keys.publicKey,
    sign: (bytes: Uint8Array) => keys.sign(bytes),
  }
  const [log] = alice.replica.logs.all()
  assert.ok(log)
  const list = await bob.replica.gaps.sign(
    [{ ...log, before: 2 ** 40, gaps: [{ first: 2, last: 9, after: new Uint8Array(16) }] }],
    { nowMs: copies.clock.nowMs, signer },
  )
  assert.equal(bob.replica.takeGaps(list), false)
  assert.equal(bob.replica.gaps.number, 0)
  const changed = (alice.replica.gaps.bytes as Uint8Array).slice()
  changed[70] = (changed[70] as number) ^ 1
  assert.equal(bob.replica.takeGaps(changed), false)
})

test('what was written after a restored backup arrives, though its numbers are gone', async () => {
  const { copies, alice, bob, keys, stores } = await busy(60)
  // This batch stays for what its head names, and the gap has to begin at the end of the backup.
  await bob.set('key/0', 0)
  const backup = backupOf(stores[1])
  for (let i = 0; i < 100; i += 1) {
    copies.clock.nowMs += 1000
    await bob.set(i === 50 ? 'between two gaps' : `key/${i % 5}`, i)
  }
  meet(alice, bob)
  await alice.clean(1000)
  const restored = copies.open({ keys, store: backup })
  const log = alice.replica.logs.all().find(({ writer }) => equalBytes(writer, keys.publicKey))
  assert.ok(log)
  const [end] = restored.replica.logs.endsOf(log.number)
  const last = alice.replica.gaps.of(log)?.gaps.at(-1)
  assert.ok(end && last)
  for (let { seq } = end; seq < last.last; seq += 1) {
    copies.clock.nowMs += 1000
    await restored.set('restored', seq)
  }
  for (const _round of [1, 2]) meet(alice, restored)
  assert.equal(alice.get('restored'), last.last - 1)
  assert.deepEqual(entriesOf(restored), entriesOf(alice))
})

test('a founder that was restored from a backup signs again what others know to be gone', async () => {
  const copies = new Copies()
  const [keys, store] = [AgentKeys.generate(copies.random), new MemoryVaultStore()]
  const alice = copies.open({ keys, store })
  const change = async (vault: Vault, key: string) => {
    for (let i = 0; i < 5; i += 1) await vault.set(key, i)
    copies.clock.nowMs += 60_000
  }
  await change(alice, 'a')
  const backup = backupOf(store)
  await change(alice, 'b')
  await alice.clean(1000)
  const before = alice.replica.gaps.bytes as Uint8Array
  const restored = copies.open({ keys, store: backup })
  // Of two lists from the same moment, chance decides which is the newer one.
  copies.clock.nowMs += 1000
  await restored.clean(1000)
  const { gaps } = restored.replica
  assert.ok(gaps.take(before))
  assert.equal(gaps.isSplit, true)
  assert.deepEqual(gaps.listFor(gaps.number), before, 'for a copy that has only the newest')
  restored.checkClock()
  await new Promise((resolve) => setImmediate(resolve))
  assert.equal(gaps.isSplit, false)
})

test('a branch that is dated in the future and begins in a gap makes no second end', async () => {
  const copies = new Copies()
  const [keys, store] = [AgentKeys.generate(copies.random), new MemoryVaultStore()]
  const [alice, bobKeys] = [copies.open({ keys, store }), AgentKeys.generate(copies.random)]
  const bob = copies.open({ keys: bobKeys })
  await alice.permit(bobKeys.agent, [{ may: ['read', 'write'] }])
  const backup = backupOf(store)
  for (let i = 0; i < 5; i += 1) await alice.set('a', i)
  copies.clock.nowMs += 60_000
  await alice.clean(1000)
  meet(alice, bob)
  await copies.open({ keys, store: backup, offsetMs: 365 * 24 * 3_600_000 }).set('b', 'early')
  const restored = copies.open({ keys, store: backup })
  meet(restored, bob)
  assert.equal(restored.get('a'), 4)
  assert.deepEqual(restored.replica.lackedBy(bob.replica.logs.heads(), { limit: 10 }), [])
})

test('a founder that cleans again after a restored backup gives another list another number', async () => {
  const copies = new Copies()
  const [keys, store] = [AgentKeys.generate(copies.random), new MemoryVaultStore()]
  const alice = copies.open({ keys, store })
  for (let i = 0; i < 5; i += 1) await alice.set('a', i)
  const restored = copies.open({ keys, store: backupOf(store) })
  for (let i = 0; i < 5; i += 1) await alice.set('a', i)
  copies.clock.nowMs += 60_000
  for (const copy of [alice, restored]) await copy.clean(1000)
  assert.notEqual(alice.replica.gaps.number, restored.replica.gaps.number)
})
