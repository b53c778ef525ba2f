import assert from 'node:assert/strict'
import { test } from 'node:test'
import { faultOf, sumOf, unwrap } from '@myelin/fixtures/learning/cohort'
import { meanOfSum, quantise } from '@myelin/learning'
import { SeededRandom } from '@myelin/testkit'

const scale = { range: 1, examplesMax: 100, members: 3 }
const random = new SeededRandom('quantise')

test('the mean counts each member by its examples, which only the sum contains', () => {
  const changes = [
    { change: Float32Array.of(0.5, -0.25), examples: 100 },
    { change: Float32Array.of(-0.5, 0.75), examples: 50 },
  ]
  const vectors = changes.map(({ change, examples }) =>
    quantise(change, examples, { scale, random }),
  )
  const { change, examples } = unwrap(meanOfSum(sumOf(vectors), 2, scale))
  assert.equal(examples, 150)
  // (0.5 * 100 - 0.5 * 50) / 150 and (-0.25 * 100 + 0.75 * 50) / 150.
  const expected = [1 / 6, 1 / 12]
  for (const [at, value] of expected.entries()) assert.ok(Math.abs(change[at]! - value) < 1e-8)
})

test('rounding has no bias, even with few levels', () => {
  // A billion members leave four levels, of which the value is between two.
  const coarse = { range: 1, examplesMax: 1, members: 2 ** 30 }
  const words = quantise(new Float32Array(20_000).fill(0.1), 1, { scale: coarse, random })
  const mean = words.subarray(0, -1).reduce((sum, word) => sum + word, 0) / 20_000
  assert.ok(Math.abs(mean - 0.55 * 3) < 0.02, `${mean}`)
})

test('changes beyond the range are cut off, and an impossible sum is refused', () => {
  const vector = quantise(Float32Array.of(7, -7), 1_000, { scale, random })
  const { change, examples } = unwrap(meanOfSum(vector, 1, scale))
  assert.deepEqual([...change], [1, -1])
  assert.equal(examples, 100)
  const few = Uint32Array.of(0, 0, 1)
  assert.equal(faultOf(meanOfSum(few, 2, scale)), 'sum_examples_invalid')
  assert.equal(faultOf(meanOfSum(Uint32Array.of(0, 0, 301), 3, scale)), 'sum_examples_invalid')
  assert.equal(faultOf(meanOfSum(Uint32Array.of(2 ** 32 - 1, 0, 2), 1, scale)), 'sum_out_of_range')
})

test('a member that claims fewer examples than none cannot make the change larger than its range', () => {
  const scale = { range: 2, examplesMax: 1_000, members: 3 }
  const sum = Uint32Array.of(2 ** 32 - 4, 3)
  assert.deepEqual(meanOfSum(sum, 3, scale), { ok: false, fault: 'sum_out_of_range' })
})
