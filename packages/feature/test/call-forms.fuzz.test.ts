import assert from 'node:assert/strict'
import { test } from 'node:test'
import { packedCall, readJson, toJsonForm, unpack } from '@myelin/feature/calls'
import { MsgpackExtension, MsgpackTimestamp } from '@myelin/wire'
import * as fc from 'fast-check'

const { encode: pack } = packedCall(new Uint8Array())

const key = fc.oneof(
  fc.constantFrom('$bytes', '$integer', '$float', '$msgpack', '$object'),
  fc.string().filter((text) => text !== '__proto__'),
)
const { value } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, true, -0, 1e20, 2 ** 60, new MsgpackTimestamp(1, 2)),
    fc.double(),
    fc.maxSafeInteger(),
    fc.bigInt(2n ** 53n, 2n ** 64n - 1n),
    fc.string({ unit: 'grapheme', maxLength: 300, size: 'medium' }),
    fc.uint8Array(),
    fc.uint8Array().map((data) => new MsgpackExtension(5, data)),
    fc.array(tie('value'), { maxLength: 20, size: 'max' }),
    fc.dictionary(key, tie('value'), { maxKeys: 2, noNullPrototype: true }),
  ),
}))

test('a value comes back the same through JSON and through MessagePack', async () => {
  const check = (given: unknown) => {
    assert.deepEqual(readJson(JSON.stringify(toJsonForm(given, true))), given)
    const sent = { list: [given, { before: given, last: given }] }
    const { params, values } = packedCall(pack(sent))
    assert.deepEqual(params, sent)
    assert.deepEqual(values.packed('list', 1, 'last'), pack(given))
  }
  await fc.assert(fc.property(value, check), { numRuns: 60 })
})

test('what would change is refused', () => {
  for (const text of ['[18446744073709551617]', '1e999', '{"$bytes":"?"}', '{"$float":"1"}'])
    assert.throws(() => readJson(text), { code: 'NODE_CONTROL' }, text)
  assert.throws(() => toJsonForm([new Map()], true), /cannot carry a Map/)
  assert.throws(() => pack([new Date(0)]), /cannot carry a Date/)
})

test('a result with a text that was cut inside a character still arrives', () => {
  assert.deepEqual(unpack(pack({ title: 'ok 🙂'.slice(0, 4) })), { title: 'ok \ufffd' })
})
