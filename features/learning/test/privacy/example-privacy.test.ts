import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createNetwork,
  generateDigits,
  type Network,
  SeededRandom,
  sliceDataset,
  train,
} from '@myelin/learning'
import { SeededRandom as SeededBytes, verifies } from '@myelin/testkit'

const shape = [784, 12, 10]
const digits = generateDigits({ seed: 5, count: 40 })
const noise = new SeededBytes('noise')

/** Returns how one step on all examples changes the weights, at a learning rate of 1. */
function changeOf(privacy?: { readonly clip: number; readonly noise: number }, count = 40) {
  const network: Network = createNetwork(shape, new SeededRandom(3))
  const before = network.weights.slice()
  const random = new SeededRandom(1)
  const rates = { epochs: 1, batchSize: count, learningRate: 1, momentum: 0, random }
  const options = privacy && { privacy: { ...privacy, random: noise } }
  train(network, sliceDataset(digits, 0, count), { ...rates, ...options })
  return network.weights.map((weight, at) => weight - before[at]!)
}

function normOf(values: Float32Array): number {
  return Math.sqrt(values.reduce((sum, value) => sum + value * value, 0))
}

test('without a limit that matters, a private step is an ordinary one', () => {
  const plain = changeOf()
  const hidden = changeOf({ clip: 1e5, noise: 1e-12 })
  for (const [at, value] of plain.entries()) assert.ok(Math.abs(hidden[at]! - value) < 1e-5)
})

test('the gradient of each example is cut off at the norm', () => {
  verifies('R243')
  const { length } = changeOf()
  const free = normOf(changeOf({ clip: 1e5, noise: 1e-12 }, 1))
  assert.ok(free > 0.5)
  assert.ok(Math.abs(normOf(changeOf({ clip: 0.1, noise: 1e-9 }, 1)) - 0.1) < 1e-4)
  // The gradients of several examples point in different directions, so their mean is shorter.
  const together = normOf(changeOf({ clip: 0.1, noise: 1e-9 }))
  assert.ok(together < 0.1 && together > 0.01, `${together} over ${length}`)
})

test('the noise has the deviation that the account assumes', () => {
  verifies('R241', 'R243')
  const change = changeOf({ clip: 2, noise: 30 })
  // 2 * 30 divided by 40 examples; the gradients themselves are small beside it.
  const deviation = normOf(change) / Math.sqrt(change.length)
  assert.ok(Math.abs(deviation / 1.5 - 1) < 0.03, `${deviation}`)
})
