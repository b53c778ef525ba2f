import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  type Compression,
  compressChange,
  compressions,
  ErrorFeedback,
  parameterCount,
  readChange,
  SeededRandom,
} from '@myelin/learning'
import * as fc from 'fast-check'

const shape = [40, 20, 10]
const length = parameterCount(shape)
const random = new SeededRandom(5)
const change = Float32Array.from({ length }, () => 0.01 * random.normal())

function roundTrip(compression: Compression, values: Float32Array): Float32Array {
  const read = readChange(compression, compressChange(compression, values, shape), shape)
  assert.ok(read.ok)
  return read.value
}

function distance(a: Float32Array, b: Float32Array): number {
  return Math.hypot(...a.map((value, at) => value - b[at]!))
}

test('a compressed change is as short as its name promises, and points the same way', () => {
  const whole = 4 * length
  const shares = { '8-bit': 0.27, '4-bit': 0.14, sign: 0.05, 'top-k': 0.02, 'power-sgd': 0.9 }
  for (const name of compressions) {
    const bytes = compressChange(name, change, shape)
    assert.ok(bytes.length <= shares[name] * whole, `${name}: ${bytes.length} of ${whole}`)
    const read = roundTrip(name, change)
    const product = read.reduce((sum, value, at) => sum + value * change[at]!, 0)
    assert.ok(product > 0, name)
    assert.ok(distance(read, change) < distance(new Float32Array(length), change), name)
  }
})

test('values with 8 bits are within half a level of the largest value of their block', () => {
  const read = roundTrip('8-bit', change)
  for (let start = 0; start < length; start += 128) {
    const block = change.subarray(start, start + 128)
    const largest = Math.max(...block.map(Math.abs))
    for (const [at, value] of block.entries())
      assert.ok(Math.abs(read[start + at]! - value) <= (largest / 127) * 0.5001)
  }
})

test('top-k sends the largest values and no others', () => {
  const read = roundTrip('top-k', change)
  const sent = change.filter((_, at) => read[at] !== 0)
  assert.equal(sent.length, Math.round(0.02 * length))
  const least = Math.min(...sent.map(Math.abs))
  for (const [at, value] of change.entries()) {
    if (read[at] === 0) assert.ok(Math.abs(value) <= least)
    else assert.ok(Math.abs(read[at]! / value - 1) < 2 ** -8)
  }
})

test('power-sgd restores a layer whose change has a low rank', () => {
  const values = new Float32Array(length)
  for (let row = 0; row < 40; row += 1)
    for (let column = 0; column < 20; column += 1) values[row * 20 + column] = (row - 7) * column
  assert.ok(distance(roundTrip('power-sgd', values), values) < 1e-4 * Math.hypot(...values))
})

test('what compression leaves out comes later, so that the sum of all changes is right', {
  tags: ['slow'],
}, () => {
  const after = change
  const before = new Float32Array(length)
  const rounds = 400
  for (const name of compressions) {
    const feedback = new ErrorFeedback()
    const sum = new Float64Array(length)
    for (let round = 0; round < rounds; round += 1) {
      const { bytes, confirm } = feedback.compress(name, { before, after, shape })
      const read = readChange(name, bytes, shape)
      assert.ok(read.ok)
      for (let at = 0; at < length; at += 1) sum[at]! += read.value[at]!
      confirm()
    }
    const mean = Float32Array.from(sum, (value) => value / rounds)
    assert.ok(distance(mean, change) < 0.2 * Math.hypot(...change), name)
  }
})

test('an update that did not count changes nothing about the next one', () => {
  const before = new Float32Array(length)
  const feedback = new ErrorFeedback()
  const first = feedback.compress('top-k', { before, after: change, shape })
  assert.deepEqual(feedback.compress('top-k', { before, after: change, shape }).bytes, first.bytes)
  first.confirm()
  assert.notDeepEqual(
    feedback.compress('top-k', { before, after: change, shape }).bytes,
    first.bytes,
  )
})

test('no bytes make the reader throw, and what it accepts is finite and of the right length', async () => {
  const cases = compressions.map((name) => ({ name, bytes: compressChange(name, change, shape) }))
  const edit = fc.tuple(fc.nat(), fc.integer({ min: 0, max: 255 }))
  await fc.assert(
    fc.property(fc.constantFrom(...cases), fc.array(edit), fc.nat(3), (one, edits, cut) => {
      const bytes = one.bytes.slice(0, one.bytes.length - cut)
      for (const [at, value] of edits) bytes[at % bytes.length] = value
      const read = readChange(one.name, bytes, shape)
      if (read.ok) assert.ok(read.value.length === length && read.value.every(Number.isFinite))
    }),
  )
})
