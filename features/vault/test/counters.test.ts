// Counters after a reset, and on entries that are no numbers.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeSum } from '../src/batches/value-codec.ts'
import type { Vault } from '../src/vault.ts'
import { meet, pair, pull } from './copies.ts'

/** The sum that was written last, which is all that version 0.1 reads. */
const lastSum = ({ replica }: Vault) =>
  decodeSum(replica.entries.history('n').at(-1)?.value ?? new Uint8Array(0))

/** Bob adds 100 and 20 before the reset of Alice, and 1 and 2 after it. */
async function resetApart(reset: (alice: Vault) => Promise<void>) {
  const scene = await pair()
  const { copies, alice, bob } = scene
  const steps = [
    () => bob.add('n', 100),
    async () => meet(alice, bob),
    () => bob.add('n', 20),
    () => reset(alice),
    () => bob.add('n', 1),
    () => bob.add('n', 2),
  ]
  for (const step of steps) {
    copies.clock.nowMs += 10
    await step()
  }
  return scene
}

test('a reset ends what was added before it, also if the writer has not heard of it', async () => {
  for (const start of [0, 50, undefined]) {
    const { alice, bob } = await resetApart((one) =>
      start === undefined ? one.delete('n') : one.set('n', start),
    )
    pull(alice, bob)
    assert.equal(alice.get('n'), (start ?? 0) + 3)
    pull(bob, alice)
    assert.equal(bob.get('n'), (start ?? 0) + 3)
    await bob.add('n', 4)
    meet(alice, bob)
    assert.deepEqual([alice.get('n'), bob.get('n')], [(start ?? 0) + 7, (start ?? 0) + 7])
  }
})

test('a writer that hears of a reset writes its sum anew, so it survives cleaning', async () => {
  const { copies, alice, bob } = await resetApart((one) => one.set('n', 0))
  meet(alice, bob)
  await bob.set('other', 1)
  meet(alice, bob)
  assert.equal(lastSum(alice), 3)
  copies.clock.nowMs += 1000
  await alice.clean(0)
  const late = copies.open()
  pull(late, alice)
  assert.deepEqual([alice.get('n'), late.get('n')], [3, 3])
})

test('a writer with a prefix is not blamed for its tallies, and they are no change', async () => {
  const { alice, bob, keys } = await pair()
  await alice.permit(keys.agent, [{ may: ['read', 'write'], prefix: 'n' }])
  meet(alice, bob)
  await bob.add('n', 2)
  using _watch = alice.watch(({ taken }) => assert.equal(taken.isUnpermitted, false))
  meet(alice, bob)
  assert.deepEqual([alice.get('n'), alice.history('n').length], [2, 1])
})

test('add is refused on what is no number, and changes beside it go on', async () => {
  const { alice } = await pair()
  for (const value of ['41', { a: 1 }, 2n ** 60n, null, Number.NaN, 2 ** 53]) {
    const calls = [alice.set('a', value), alice.add('a'), alice.add('b')]
    const states = (await Promise.allSettled(calls)).map(({ status }) => status)
    assert.deepEqual(states, ['fulfilled', 'rejected', 'fulfilled'])
    await assert.rejects(alice.add('a'), { code: 'VAULT_INPUT' })
    assert.deepEqual(alice.get('a'), value)
  }
  assert.equal(alice.get('b'), 6)
  await alice.append('text', Uint8Array.of(1))
  await assert.rejects(alice.add('text'), { code: 'VAULT_INPUT' })
  await alice.add('large', Number.MAX_VALUE)
  await assert.rejects(alice.add('large', Number.MAX_VALUE), { code: 'VAULT_INPUT' })
  assert.equal(alice.get('large'), Number.MAX_VALUE)
})

test('fractions add up to the same number on every copy', async () => {
  const { copies, alice, bob } = await pair()
  await alice.set('n', 0.1)
  copies.clock.nowMs += 10
  await Promise.all([alice.add('n', 0.2), bob.add('n', 0.3)])
  meet(alice, bob)
  assert.equal(alice.get('n'), bob.get('n'))
})
