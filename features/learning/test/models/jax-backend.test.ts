import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as jax from '@jax-js/jax'
import {
  createNetwork,
  evaluate,
  generateDigits,
  jaxBackend,
  models,
  networkFromWeights,
  SeededRandom,
  train,
} from '@myelin/learning'

test('jax-js trains the same network as the backend of this package', {
  tags: ['slow'],
}, async () => {
  await jax.init('wasm')
  jax.defaultDevice('wasm')
  const data = generateDigits({ seed: 3, count: 40 })
  const shape = [784, 10]
  const first = createNetwork(shape, new SeededRandom(1), models.convolution)
  const backends = [jaxBackend(jax), undefined]
  const [theirs, ours] = backends.map((backend) => {
    const network = networkFromWeights(shape, first.weights.slice(), models.convolution)
    const rates = { epochs: 2, batchSize: 10, learningRate: 0.05, momentum: 0.5 }
    train(network, data, { ...rates, backend, random: new SeededRandom(2) })
    return network
  })
  const distance = Math.max(...ours!.weights.map((one, at) => Math.abs(one - theirs!.weights[at]!)))
  assert.ok(distance > 0 && distance < 1e-4, `${distance}`)
  const { loss } = evaluate(ours!, data, jaxBackend(jax))
  assert.ok(Math.abs(loss - evaluate(ours!, data).loss) < 1e-5)
  assert.ok(loss < evaluate(first, data).loss)
})
