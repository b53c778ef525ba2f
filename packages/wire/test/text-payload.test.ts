// Text of programs in other languages, and the values that a JSON type takes or refuses.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { err, ok, utf8Encode } from '@myelin/base'
import { builtInTypes, jsonType, MessageTypes } from '@myelin/wire'
import { wasMarkedAsText, withoutTextMark } from '@myelin/wire/values'

const mark = Buffer.from('20090920092020090909200920202009', 'hex')
const marked = (text: string) => Uint8Array.from([...utf8Encode(text), ...mark])
const ask = jsonType({ name: 'ask' })
const dated = jsonType({
  name: 'dated',
  accepts: (value): value is { at: unknown } => typeof (value as { at: unknown }).at === 'string',
})

test('a JSON type reads text as a string, if it accepts one', () => {
  assert.deepEqual(ask.decode(utf8Encode('Paris')), ok('Paris'))
  assert.deepEqual(ask.decode(marked('42')), ok('42'))
  assert.deepEqual(ask.decode(utf8Encode('42')), ok(42))
  assert.deepEqual(dated.decode(marked('{"at":"noon"}')), ok({ at: 'noon' }))
  for (const type of [dated, jsonType({ name: 'json' })])
    assert.deepEqual(type.decode(utf8Encode('Paris')), err('json_malformed'))
  for (const broken of ['', ' {"a":', '"open', 'NaN', '-Infinity'])
    assert.deepEqual(ask.decode(utf8Encode(broken)), err('json_malformed'))
})

test('the mark is removed only from text of the types of programs', () => {
  const types = new MessageTypes({ fixed: [builtInTypes.data, ask] })
  const bytes = marked('42')
  const text = withoutTextMark(types, 'raw', bytes)
  assert.deepEqual([text, wasMarkedAsText(text)], [utf8Encode('42'), true])
  for (const type of ['data', 'mesh-gossip', 'ask'])
    assert.equal(withoutTextMark(types, type, bytes), bytes)
  const binary = Uint8Array.of(0xff, ...mark)
  assert.equal(withoutTextMark(types, 'raw', binary), binary)
})

test('a JSON type checks what toJSON gives, and names the field that it cannot encode', () => {
  const at = new Date(0)
  assert.deepEqual(dated.decode(dated.encode({ at })), ok({ at: at.toISOString() }))
  assert.throws(() => ask.encode({ steps: [at, { usage: 1n }] }), / at steps\[1\]\.usage: /)
})

test('a value is refused although its field cannot be found', () => {
  const unreadable = {
    get field() {
      throw new Error('no access')
    },
  }
  const deep = Array.from({ length: 20 }).reduce((inner) => [inner], 1n)
  for (const value of [unreadable, deep])
    assert.throws(() => ask.encode(value), { code: 'WIRE_PAYLOAD_INVALID' })
})
