import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../../src/seeded-random.ts'
import { Learner } from '../../../src/tables/training/learner.ts'

test('the gradient of a network with squares is the slope of its loss', () => {
  const random = new SeededRandom(3)
  const learner = new Learner([3, 4, 2], 'square')
  const { weights } = learner
  weights.set(weights.map(() => random.normal() / 2))
  const inputs = Float32Array.from({ length: 6 }, () => random.normal())
  const slice = { inputs, targets: Float32Array.of(0, 1), count: 2 }
  const gradient = new Float64Array(weights.length)
  learner.addGradients(slice, gradient)
  for (const [at, weight] of [...weights].entries()) {
    const [above, below] = [0.004, -0.004].map((step) => {
      weights[at] = weight + step
      learner.measure(slice)
      return learner.losses[0]! + learner.losses[1]!
    })
    weights[at] = weight
    assert.ok(Math.abs((above! - below!) / 0.008 - gradient[at]!) < 0.002, `weight ${at}`)
  }
})
