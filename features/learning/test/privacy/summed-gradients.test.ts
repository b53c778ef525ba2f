import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createNetwork, generateDigits, SeededRandom, sliceDataset, train } from '@myelin/learning'
import { SeededRandom as SeededBytes, verifies } from '@myelin/testkit'
import { clippedGradient } from '../../src/digits/clipped-gradient.ts'
import { hideGradient, readNoisySum } from '../../src/privacy/summed-gradients.ts'
import { quorumOf } from '../../src/quorum.ts'

const shape = [784, 12, 10]
const digits = generateDigits({ seed: 5, count: 90 })
const network = createNetwork(shape, new SeededRandom(3))
const random = new SeededBytes('sums')

function normOf(values: Float64Array): number {
  return Math.sqrt(values.reduce((sum, value) => sum + value * value, 0))
}

test('a gradient without a limit that matters is that of a training step', () => {
  const { sum, short } = clippedGradient(network, digits, { clip: 1e6 })
  assert.equal(short, digits.count)
  const trained = { shape, weights: network.weights.slice() }
  const rates = { epochs: 1, batchSize: digits.count, learningRate: 1, momentum: 0 }
  train(trained, digits, { ...rates, random: new SeededRandom(1) })
  for (const [at, after] of trained.weights.entries())
    assert.ok(Math.abs(network.weights[at]! - sum[at]! / digits.count - after) < 1e-5)
})

test('no example changes the sum by more than the limit', () => {
  verifies('R243')
  const all = clippedGradient(network, digits, { clip: 0.3 })
  for (const missing of [0, 40, 89]) {
    const before = clippedGradient(network, digits, { clip: 0.3, end: missing })
    const after = clippedGradient(network, digits, { clip: 0.3, start: missing + 1 })
    const change = all.sum.map((one, at) => one - before.sum[at]! - after.sum[at]!)
    assert.ok(normOf(change) <= 0.3 + 1e-9)
    assert.ok(normOf(change) > 0.25)
  }
})

test('the members that stay add enough noise, although a third of them has left', () => {
  verifies('R241', 'R242')
  const members = 9
  const noise = 40
  const parts = Array.from({ length: members }, (_, at) =>
    sliceDataset(digits, 10 * at, 10 * at + 10),
  )
  const privacy = { clip: 0.5, noise, examples: digits.count, quorum: quorumOf(members) }
  const words = parts.map((part) =>
    hideGradient(clippedGradient(network, part, privacy), part.count, { privacy, random }),
  )
  const staying = quorumOf(members)
  assert.equal(staying, 6)
  const sum = words[0]!.map((_, at) =>
    words.slice(0, staying).reduce((total, vector) => total + vector[at]!, 0),
  )
  const read = readNoisySum(sum, privacy)
  assert.ok(read.ok)
  const expected = clippedGradient(network, sliceDataset(digits, 0, 10 * staying), privacy)
  const error = expected.sum.map((one, at) => 10 * staying * read.value.gradient[at]! - one)
  const deviation = normOf(error) / Math.sqrt(error.length) / privacy.clip
  assert.ok(deviation > 0.97 * noise && deviation < 1.03 * noise, `${deviation}`)
})

test('a sum with an impossible number of examples is refused', () => {
  const privacy = { clip: 1, noise: 1, examples: 100 }
  for (const examples of [0, 101])
    assert.deepEqual(readNoisySum(Uint32Array.of(1, 2, examples), privacy), {
      ok: false,
      fault: 'sum_examples_invalid',
    })
})

test('gradients of other layers are refused, and not taken for those of a perceptron', () => {
  const model = 'dense:12 gelu dense:10'
  const other = createNetwork([784, 10], new SeededRandom(3), model)
  const code = { code: 'LEARNING_OPTION_INVALID' }
  assert.throws(() => clippedGradient(other, digits, { clip: 1 }), code)
})
