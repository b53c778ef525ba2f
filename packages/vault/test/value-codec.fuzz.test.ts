// Any value that a vault takes decodes as the same.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeMsgpack, encodeMsgpack, MsgpackExtension } from '@myelin/wire'
import fc from 'fast-check'
import { decodeStored, encodeStored } from '../src/batches/value-codec.ts'

const heads = fc.array(fc.constantFrom(0xcb, 0xd3, 0, 0xc4), { maxLength: 300, size: 'max' })
const leaf = fc.oneof(
  fc.constantFrom(-0, 0n, -(2n ** 31n), -(2n ** 31n) - 1n, -(2 ** 31) - 1, Number.MIN_VALUE, null),
  ...[fc.double(), fc.maxSafeInteger(), fc.maxSafeInteger().map(BigInt), fc.integer().map(BigInt)],
  ...[fc.bigInt(-(2n ** 63n), 2n ** 64n - 1n), fc.string({ unit: 'binary', maxLength: 40 })],
  heads.map((bytes) => Uint8Array.from(bytes)),
  heads.map((bytes) => new MsgpackExtension(3, Uint8Array.from(bytes))),
)
const key = fc.constantFrom('b', 'a', '7', '2', '\u04cb')
const list = fc.array(leaf, { maxLength: 20 })
const value = fc.oneof(
  leaf,
  list,
  fc.dictionary(key, fc.oneof(leaf, list), { noNullPrototype: true }),
)

test('texts around the length of the short form are written as MessagePack writes them', () => {
  const property = fc.property(
    fc.string({ unit: 'binary', maxLength: 12 }),
    fc.nat(33),
    (tail, length) => {
      const text = `\ufeff${'a'.repeat(length)}${tail}`.slice(length % 2)
      assert.deepEqual(
        [encodeStored(text), decodeStored(encodeMsgpack(text))],
        [encodeMsgpack(text), text],
      )
    },
  )
  fc.assert(property, { seed: 44, numRuns: 300 })
})

test('numbers and bigints keep their types, and other readers get equal numbers', () => {
  const property = fc.property(value, (given) => {
    const bytes = encodeStored(given)
    assert.deepEqual(decodeStored(bytes), given)
    const plain = decodeMsgpack(bytes)
    assert.deepEqual(plain.ok && encodeMsgpack(plain.value), encodeMsgpack(given))
  })
  fc.assert(property, { seed: 43, numRuns: 500 })
})
