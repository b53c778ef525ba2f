// Canonical JSON against the samples in RFC 8785: §3.2.3 for strings and order, appendix B for numbers.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { canonicalJson, type JsonValue, parseCanonicalJson } from '@myelin/wire'
import * as fc from 'fast-check'

test('the sample of §3.2.2 becomes the text of §3.2.3', () => {
  const value = {
    numbers: [Number('333333333.33333329'), 1e30, 4.5, 2e-3, 0.000000000000000000000000001],
    string: '\u20ac$\u000F\u000aA\'\u0042\u0022\u005c\\"/',
    literals: [null, true, false],
  }
  assert.equal(
    canonicalJson(value),
    '{"literals":[null,true,false],"numbers":[333333333.3333333,1e+30,4.5,0.002,1e-27],' +
      '"string":"€$\\u000f\\nA\'B\\"\\\\\\\\\\"/"}',
  )
})

test('members stand in the order of UTF-16 code units', () => {
  const value = {
    '\u20ac': 'Euro Sign',
    '\r': 'Carriage Return',
    '\ufb33': 'Hebrew Letter Dalet With Dagesh',
    '1': 'One',
    '\ud83d\ude00': 'Emoji: Grinning Face',
    '\u0080': 'Control',
    '\u00f6': 'Latin Small Letter O With Diaeresis',
  }
  const names = [...canonicalJson(value).matchAll(/:"([^"]+)"/g)].map(([, name]) => name)
  assert.deepEqual(names, [
    'Carriage Return',
    'One',
    'Control',
    'Latin Small Letter O With Diaeresis',
    'Euro Sign',
    'Emoji: Grinning Face',
    'Hebrew Letter Dalet With Dagesh',
  ])
})

test('numbers are written as in appendix B', () => {
  const samples: readonly (readonly [bits: string, text: string])[] = [
    ['0000000000000000', '0'],
    ['8000000000000000', '0'],
    ['0000000000000001', '5e-324'],
    ['8000000000000001', '-5e-324'],
    ['7fefffffffffffff', '1.7976931348623157e+308'],
    ['4340000000000000', '9007199254740992'],
    ['4430000000000000', '295147905179352830000'],
    ['44b52d02c7e14af5', '9.999999999999997e+22'],
    ['44b52d02c7e14af6', '1e+23'],
    ['444b1ae4d6e2ef50', '1e+21'],
    ['3eb0c6f7a0b5ed8d', '0.000001'],
    ['41b3de4355555553', '333333333.3333332'],
    ['becbf647612f3696', '-0.0000033333333333333333'],
    ['43143ff3c1cb0959', '1424953923781206.2'],
  ]
  for (const [bits, text] of samples) {
    const number = Buffer.from(bits, 'hex').readDoubleBE()
    assert.equal(canonicalJson(number), text, bits)
  }
})

test('what JSON cannot say is refused, with a code', () => {
  let deep: JsonValue = 0
  for (let i = 0; i < 33; i += 1) deep = [deep]
  const bad = [Number.NaN, Number.POSITIVE_INFINITY, '\ud83d', { '\ude00': 1 }, deep]
  const foreign = [undefined, 1n, new Date(0)] as unknown as null[]
  for (const value of [...bad, ...foreign]) {
    assert.throws(() => canonicalJson(value), { code: 'WIRE_CANONICAL_VALUE' })
  }
})

test('only canonical text is read, and every value survives', async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 4, stringUnit: 'binary' }), (value) => {
      const text = canonicalJson(value as JsonValue)
      const read = parseCanonicalJson(utf8Encode(text))
      assert.ok(read.ok)
      assert.equal(canonicalJson(read.value), text)
    }),
  )
  for (const text of [
    '{"b":1,"a":2}',
    '{"a": 1}',
    '1.0',
    '"\\u0041"',
    '{"a":1,"a":1}',
    '"\\ud83d"',
  ]) {
    assert.deepEqual(parseCanonicalJson(utf8Encode(text)), {
      ok: false,
      fault: 'json_not_canonical',
    })
  }
  for (const bytes of [utf8Encode('{'), Uint8Array.of(0x22, 0xff, 0x22)]) {
    assert.deepEqual(parseCanonicalJson(bytes), { ok: false, fault: 'json_malformed' })
  }
})
