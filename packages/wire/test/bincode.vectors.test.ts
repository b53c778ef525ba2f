// Bincode beside the crate of that name, version 1.3.3: the program in bincode-vectors has written the bytes.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { hexDecode, hexEncode } from '@myelin/base'
import { SeededRandom, verifies } from '@myelin/testkit'
import { type BincodeType, bincode, bincodeType, decodeBincode, encodeBincode } from '@myelin/wire'

const path = join(import.meta.dirname, 'bincode-vectors.json')
const vectors = JSON.parse(readFileSync(path, 'utf8')) as Readonly<Record<string, string>>
const vector = (name: string) => hexDecode(vectors[name] ?? '') as Uint8Array

const { bool, f32, f64, i8, i16, i32, i64, list, map, option, struct } = bincode
const { text, u8, u16, u32, u64, unit, variants } = bincode

const task = struct({
  id: u64,
  name: text,
  weight: f32,
  parent: option(u32),
  tags: list(text),
  seed: bincode.array(4),
})
const message = variants({
  Ping: unit,
  Text: text,
  Move: struct({ x: i16, y: i32 }),
  Data: bincode.bytes,
})
const numbers = struct({ a: u8, b: u16, c: u32, d: i8, e: i16, f: i32, g: f64, h: bool })

interface Case<Value> {
  readonly name: string
  readonly type: BincodeType<Value>
  readonly value: Value
}
const caseOf = <Value>(name: string, type: BincodeType<Value>, value: Value) =>
  ({ name, type, value }) as Case<unknown>

const cases = [
  caseOf('task', task, {
    id: 2n ** 64n - 1n,
    name: 'Gewürz 🌶',
    weight: Math.fround(0.1),
    parent: 7,
    tags: ['a', ''],
    seed: Uint8Array.of(1, 2, 3, 255),
  }),
  caseOf('ping', message, { kind: 'Ping', value: undefined }),
  caseOf('text', message, { kind: 'Text', value: 'hello' }),
  caseOf('move', message, { kind: 'Move', value: { x: -2, y: 70_000 } }),
  caseOf('data', message, { kind: 'Data', value: Uint8Array.of(0, 128, 255) }),
  caseOf(
    'counts',
    map(text, i64),
    new Map([
      ['down', -1n],
      ['up', -(2n ** 63n)],
    ]),
  ),
  caseOf('numbers', numbers, {
    a: 255,
    b: 65_535,
    c: 4_294_967_295,
    d: -128,
    e: -32_768,
    f: -2_147_483_648,
    g: 1.5,
    h: true,
  }),
  caseOf('nothing', option(u64), undefined),
]

for (const { name, type, value } of cases)
  test(`${name} is written and read like in Rust`, () => {
    verifies('R138')
    assert.equal(hexEncode(encodeBincode(type, value)), vectors[name])
    assert.deepEqual(decodeBincode(type, vector(name)), { ok: true, value })
  })

test('bytes that are cut off, left over or impossible are refused', () => {
  const refused = { ok: false, fault: 'bincode_malformed' }
  for (const { name, type } of cases) {
    const bytes = vector(name)
    for (let length = 0; length < bytes.length; length += 1)
      assert.deepEqual(decodeBincode(type, bytes.subarray(0, length)), refused)
    assert.deepEqual(decodeBincode(type, Uint8Array.of(...bytes, 0)), refused)
  }
  assert.deepEqual(decodeBincode(bool, Uint8Array.of(2)), refused)
  assert.deepEqual(decodeBincode(message, Uint8Array.of(4, 0, 0, 0)), refused)
  assert.deepEqual(decodeBincode(text, Uint8Array.of(1, 0, 0, 0, 0, 0, 0, 0, 0xff)), refused)
  // A list that is longer than the input costs nothing.
  assert.deepEqual(decodeBincode(list(unit), new Uint8Array(8).fill(255)), refused)
})

test('random bytes are refused, or are those of the value that was read', () => {
  const random = new SeededRandom('bincode')
  for (let i = 0; i < 2000; i += 1) {
    const bytes = random.fill(new Uint8Array(random.between(0, 40)))
    // Small numbers are more often lengths that fit.
    for (let at = 0; at < bytes.length; at += 1) if (random.chance(0.7)) bytes[at] = at % 5 ? 0 : 1
    for (const { type } of cases) {
      const decoded = decodeBincode(type, bytes)
      if (decoded.ok) assert.deepEqual(encodeBincode(type, decoded.value), bytes)
    }
  }
})

test('a message type refuses values that its type does not have', () => {
  const move = bincodeType('move', struct({ x: i16 }))
  assert.deepEqual(move.decode(move.encode({ x: 5 })), { ok: true, value: { x: 5 } })
  assert.throws(() => move.encode({ x: 40_000 }), { code: 'WIRE_PAYLOAD_INVALID' })
  assert.throws(() => move.encode({ x: 0.5 }), { code: 'WIRE_PAYLOAD_INVALID' })
})
