// What a writer has seen when its clock goes back.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { meet, pull } from './copies.ts'
import { pair } from './watch/readers.ts'

const hourMs = 3_600_000

test('a snapshot that is written again keeps the updates that have arrived since', async () => {
  const { alice, bob, later } = await pair()
  await bob.append('text', Uint8Array.of(1))
  later(hourMs)
  await alice.set('text', 'snapshot')
  pull(alice, bob)
  later(-hourMs)
  await alice.set('other', 1)
  meet(alice, bob)
  for (const vault of [alice, bob])
    assert.deepEqual([vault.get('text'), vault.updates('text')], ['snapshot', [Uint8Array.of(1)]])
})

test('a value that is written again has no conflict with those that it had replaced', async () => {
  const { alice, bob, later } = await pair()
  await bob.set('theirs', 1)
  meet(alice, bob)
  await alice.set('own', 1)
  later(hourMs)
  for (const key of ['theirs', 'own']) await alice.set(key, 2)
  later(-hourMs)
  await alice.set('other', 1)
  assert.deepEqual([alice.get('theirs'), alice.get('own'), alice.conflicts()], [2, 2, []])
})

test('a copy does not have a version that would win over its next change', async () => {
  const { alice, bob, later } = await pair()
  await bob.set('plan', 1)
  const version = bob.version()
  meet(alice, bob)
  later(-hourMs)
  assert.equal(alice.has(version), false)
  later(hourMs)
  assert.equal(alice.has(version), true)
})

test('a permit is written again before the changes that are sealed with its key', async () => {
  const { alice, bobKeys, store, later } = await pair()
  later(hourMs)
  await alice.set('plan', 1)
  await alice.permit(bobKeys.agent, [])
  later(-hourMs)
  alice.checkClock()
  await setImmediate()
  assert.equal(alice.history('plan').at(-1)?.place, store.size)
})
