// What a vault has confirmed reads back the same, and what would not is refused.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MsgpackExtension, MsgpackTimestamp } from '@myelin/wire'
import { sealChanges } from '../src/batches/content.ts'
import { DataKeys } from '../src/batches/data-keys.ts'
import { UnreadableValue } from '../src/batches/value-codec.ts'
import { verifyProof } from '../src/receipts/proof.ts'
import { meet, pair } from './copies.ts'
import { members } from './members.ts'

const nested = (depth: number): unknown => (depth === 0 ? 1 : [nested(depth - 1)])

test('odd and large values read back the same at another copy, in its history and in a proof', async () => {
  const { alice, bob } = await pair()
  const values = {
    fields: Object.fromEntries(Array.from({ length: 4200 }, (_, at) => [at, 1])),
    list: new Array(66_000).fill(1),
    zero: [-0, 0, { a: -0 }, -Number.MIN_VALUE, new MsgpackTimestamp(1)],
    numbers: [Number.NaN, Number.NEGATIVE_INFINITY, 2 ** 53, 2 ** 40, 2n ** 60n, -(2n ** 63n)],
    extension: new MsgpackExtension(1, new Uint8Array(70_000)),
    [`\ufeff${'k'.repeat(300)}`]: `\ufeff${'x'.repeat(300)}`,
    '': null,
    deep: nested(32),
  }
  for (const [key, value] of Object.entries(values)) await alice.set(key, value)
  meet(alice, bob)
  for (const [key, value] of Object.entries(values)) {
    assert.deepEqual(bob.get(key), value)
    assert.deepEqual(bob.history(key)[0]?.value, value)
    const proven = verifyProof(await bob.prove(key))
    assert.deepEqual(proven.ok && proven.value.value, value)
  }
})

test('what would read back as something else is refused, and the old value stays', async () => {
  const { alice } = await pair()
  await alice.set('a', 'before')
  const values = [
    ...[undefined, { a: undefined }, new Array(2), 'cut \ud83d', { '\ud83d': 1 }, 2n ** 64n],
    ...[JSON.parse('{"__proto__":1}'), new Float32Array(1), new Date(0), new Map(), nested(33)],
    ...[{ [Symbol('a')]: 1 }, Object.assign([1], { a: 1 }), new (class List extends Array {})()],
  ]
  for (const value of values)
    await assert.rejects(alice.set('a', value), { code: /^(VAULT_INPUT|WIRE_MSGPACK_VALUE)$/ })
  for (const key of ['cut \ud83d', 5, undefined, 'é'.repeat(513)])
    await assert.rejects(alice.set(key as string, 1), { code: 'VAULT_INPUT' })
  await assert.rejects(alice.append('a', 'text' as never), { code: 'VAULT_INPUT' })
  await assert.rejects(alice.add('b', '1' as never), { code: 'VAULT_INPUT' })
  assert.deepEqual([alice.keys(), alice.get('a')], [['a'], 'before'])
  await alice.set('cut \ufffd', 1)
  assert.equal(alice.get('cut \ud83d'), undefined)
})

test('bytes that go in or come out belong to the caller', async () => {
  const { alice } = await pair()
  const bytes = Buffer.from([1])
  const written = [alice.set('a', { bytes }), alice.append('b', bytes)]
  bytes.fill(9)
  await Promise.all(written)
  const read = () => [
    alice.get<{ bytes: Uint8Array }>('a')?.bytes,
    alice.updates('b')[0],
    alice.history('b')[0]?.value as Uint8Array,
  ]
  for (const one of read()) one?.fill(9)
  assert.deepEqual(read(), [Uint8Array.of(1), Uint8Array.of(1), Uint8Array.of(1)])
})

test('bytes that are no value do not look like a missing entry', async () => {
  const { copies, alice, signed, send } = await members()
  const keys = new DataKeys([[1, copies.key]])
  const batchKey = keys.batchKey(1, new Uint8Array(16)) as Uint8Array
  const change = { kind: 'set', key: 'plan', value: Uint8Array.of(0xc1) } as const
  const content = sealChanges([change], (key) => keys.nameOf(key), batchKey) as Uint8Array
  await send(alice, [signed(content)])
  assert.throws(() => alice.vault.get('plan'), { code: 'VAULT_UNREADABLE' })
  assert.ok(alice.vault.history('plan').at(-1)?.value instanceof UnreadableValue)
  await alice.vault.set('plan', 'mended')
  assert.equal(alice.vault.get('plan'), 'mended')
})

test('an update that follows a deletion at once stays, and updates have one order', async () => {
  const { alice, bob } = await pair()
  const append = (byte: number) => alice.append('text', Uint8Array.of(byte))
  await Promise.all([append(1), alice.delete('text'), append(2), append(3)])
  await append(4)
  await bob.append('text', Uint8Array.of(5))
  meet(alice, bob)
  assert.deepEqual(alice.updates('text'), bob.updates('text'))
  const bytes = alice.updates('text').map(([byte]) => byte)
  assert.deepEqual(
    bytes.filter((byte) => byte !== 5),
    [2, 3, 4],
  )
  const both = alice.transaction((changes) => {
    changes.delete('text')
    changes.append('text', Uint8Array.of(6))
  })
  await assert.rejects(both, { code: 'VAULT_INPUT' })
})
