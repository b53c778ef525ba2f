// Transactions that await something, and several of one program at once.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import type { VaultTransaction } from '../src/transaction.ts'
import { meet, pair } from './copies.ts'

test('a transaction is awaited, reads its own changes, and shows none before its end', async () => {
  const { alice } = await pair()
  await alice.set('a', 100)
  await alice.transaction(async (changes) => {
    changes.add('a', -30)
    await setImmediate()
    assert.deepEqual([changes.get('a'), alice.get('a')], [70, 100])
    changes.add('b', 30)
  })
  assert.deepEqual([alice.get('a'), alice.get('b')], [70, 30])
})

test('a transaction that fails stores nothing, and cannot be used afterwards', async () => {
  const { alice } = await pair()
  await alice.set('text', 'a')
  const kept: VaultTransaction[] = []
  const endings = [() => assert.fail('stop'), (changes: VaultTransaction) => changes.add('text')]
  for (const end of endings) {
    const failing = alice.transaction(async (changes) => {
      kept.push(changes)
      changes.set('a', 1)
      await setImmediate()
      end(changes)
    })
    await assert.rejects(failing, /stop|no number/)
  }
  await alice.transaction((changes) => kept.push(changes))
  for (const changes of kept) assert.throws(() => changes.set('a', 2), /has ended/)
  assert.deepEqual(alice.keys(), ['text'])
})

test('changes of one program that read and write one entry at once all count', async () => {
  const { alice } = await pair()
  const read = () => alice.get<number>('n') ?? 0
  const slowly = async (changes: VaultTransaction) => {
    const before = read()
    await setImmediate()
    changes.set('n', before + 1)
  }
  const kinds = [
    () => alice.transaction((changes) => changes.set('n', read() + 1)),
    () => alice.add('n'),
    () => alice.transaction(slowly),
  ]
  await Promise.all([0, 0, 1, 2, 1, 2, 0, 1, 2, 2, 1, 0].map((kind) => kinds[kind]?.()))
  assert.equal(alice.get('n'), 12)
})

test('a transaction can wait for changes of other entries, and for those that it makes', async () => {
  const { alice } = await pair()
  const { promise, resolve } = Promise.withResolvers<void>()
  const waiting = alice.transaction(async (changes) => {
    changes.get('a')
    await promise
    await alice.set('a', 1)
    await alice.transaction((inner) => inner.add('a'))
  })
  await alice.set('b', 1)
  resolve()
  await waiting
  assert.equal(alice.get('a'), 2)
})

test('a transaction fails if its right ends or the vault closes while it waits', async () => {
  const { alice, bob, keys } = await pair()
  const revoked = bob.transaction(async (changes) => {
    changes.set('a', 1)
    await alice.permit(keys.agent, [])
    meet(alice, bob)
  })
  await assert.rejects(revoked, { code: 'VAULT_FORBIDDEN' })
  const { promise, resolve } = Promise.withResolvers<void>()
  const first = alice.transaction(() => promise)
  const second = assert.rejects(
    alice.transaction(() => {}),
    /closed/,
  )
  await alice[Symbol.asyncDispose]()
  await second
  resolve()
  await assert.rejects(first, /closed/)
})
