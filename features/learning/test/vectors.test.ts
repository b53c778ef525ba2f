// The vectors have to learn the same as the plain loops, which a training with a tiny proximal force still
// uses.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createNetwork,
  evaluate,
  generateDigits,
  networkFromWeights,
  SeededRandom,
  train,
} from '@myelin/learning'
import { SeededRandom as ByteSource } from '@myelin/testkit'

const data = generateDigits({ seed: 3, count: 203 })

for (const shape of [
  [784, 10],
  [784, 33, 10],
  [784, 5, 64, 10],
])
  for (const momentum of [0, 0.9])
    test(`vectors train ${shape.join('-')} with momentum ${momentum} like the plain loops`, () => {
      const first = createNetwork(shape, new SeededRandom(1))
      const [fast, plain] = [{}, { proximal: 1e-30 }].map((further) => {
        const network = networkFromWeights(shape, first.weights.slice())
        const options = { epochs: 2, batchSize: 20, learningRate: 0.02, momentum, ...further }
        const report = train(network, data, { ...options, random: new SeededRandom(2) })
        return { network, report }
      })
      const distance = Math.max(
        ...fast!.network.weights.map((one, at) => Math.abs(one - plain!.network.weights[at]!)),
      )
      assert.ok(distance > 0 && distance < 1e-4, `${distance}`)
      assert.ok(Math.abs(fast!.report.loss - plain!.report.loss) < 1e-4)
      assert.equal(fast!.report.accuracy, plain!.report.accuracy)
      assert.ok(evaluate(fast!.network, data).loss < evaluate(first, data).loss)
    })

test('vectors hide examples like the plain loops', () => {
  const shape = [784, 33, 10]
  const first = createNetwork(shape, new SeededRandom(1))
  const [fast, plain] = [{}, { proximal: 1e-30 }].map((further) => {
    const network = networkFromWeights(shape, first.weights.slice())
    const privacy = { clip: 0.5, noise: 0.3, random: new ByteSource('privacy') }
    const options = { epochs: 2, batchSize: 20, learningRate: 0.1, momentum: 0.5, ...further }
    train(network, data, { ...options, privacy, random: new SeededRandom(2) })
    return network.weights
  })
  const distance = Math.max(...fast!.map((one, at) => Math.abs(one - plain![at]!)))
  assert.ok(distance > 0 && distance < 1e-4, `${distance}`)
  assert.ok(Math.max(...fast!.map((one, at) => Math.abs(one - first.weights[at]!))) > 0.01)
})

test('where WebAssembly is missing, networks still learn', () => {
  const host = Reflect.get(globalThis, 'WebAssembly')
  Reflect.deleteProperty(globalThis, 'WebAssembly')
  try {
    const network = createNetwork([784, 7, 10], new SeededRandom(1))
    const before = evaluate(network, data)
    const options = { epochs: 3, batchSize: 20, learningRate: 0.1, momentum: 0 }
    train(network, data, { ...options, random: new SeededRandom(2) })
    assert.ok(evaluate(network, data).loss < before.loss)
  } finally {
    Object.assign(globalThis, { WebAssembly: host })
  }
})
