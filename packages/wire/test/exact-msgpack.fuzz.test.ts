// Any value that is taken decodes as the same.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeMsgpack, encodeMsgpack, MsgpackExtension } from '@myelin/wire'
import * as fc from 'fast-check'
import {
  decodeExactMsgpack,
  encodeExactMsgpack,
  hasBigintFloats,
  withPlainIntegers,
} from '../src/encoding/exact-msgpack.ts'

function decoded(bytes: Uint8Array): unknown {
  const result = decodeExactMsgpack(bytes)
  return result.ok ? result.value : assert.fail(result.fault)
}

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

test('texts around the length of the short form are written as MessagePack writes them', async () => {
  const property = fc.property(
    fc.string({ unit: 'binary', maxLength: 12 }),
    fc.nat(33),
    (tail, length) => {
      const text = `\ufeff${'a'.repeat(length)}${tail}`.slice(length % 2)
      assert.deepEqual(
        [encodeExactMsgpack(text), decoded(encodeMsgpack(text))],
        [encodeMsgpack(text), text],
      )
    },
  )
  await fc.assert(property, { seed: 44, numRuns: 300 })
})

test('numbers and bigints keep their types, and other readers get equal numbers', async () => {
  const property = fc.property(value, (given) => {
    const bytes = encodeExactMsgpack(given)
    assert.deepEqual(decoded(bytes), given)
    const plain = decodeMsgpack(bytes)
    assert.deepEqual(plain.ok && encodeMsgpack(plain.value), encodeMsgpack(given))
  })
  await fc.assert(property, { seed: 43, numRuns: 500 })
})

test('other languages get small bigints as plain integers', () => {
  const hex = (value: unknown) =>
    Buffer.from(withPlainIntegers(encodeExactMsgpack(value))).toString('hex')
  assert.deepEqual([hex([5n, -(2n ** 32n)]), hex([5])], ['9205d3ffffffff00000000', '9105'])
  const floats = [-(2n ** 32n), 5n, 0.5].map((one) => hasBigintFloats(encodeExactMsgpack(one)))
  assert.deepEqual(floats, [true, false, false])
})

test('what would lose a part is refused, and so are bytes that are no value', () => {
  const values = [
    { [Symbol('a')]: 1 },
    Object.assign([1], { a: 1 }),
    new (class List extends Array {})(),
    '\ud83d',
  ]
  for (const one of values)
    assert.throws(() => encodeExactMsgpack(one), { code: 'WIRE_MSGPACK_VALUE' })
  for (const bytes of [[], [0xa1, 0xff], [0xa2, 0x61]])
    assert.equal(decodeExactMsgpack(Uint8Array.from(bytes)).ok, false)
})
