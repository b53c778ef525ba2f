import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  ChangeClip,
  combineRobustly,
  defaultPlan,
  evaluate,
  firstNetwork,
  loadShard,
  networkFromWeights,
  planRound,
  type RobustRule,
  robustRules,
  runTask,
  testDigits,
} from '@myelin/learning'
import { verifies } from '@myelin/testkit'
import * as fc from 'fast-check'

const floats = (...values: number[]) => Float32Array.from(values)

test('each rule gives the value that its definition gives', () => {
  const vectors = [floats(1, 0), floats(2, 0), floats(4, 1), floats(5, 1), floats(100, -50)]
  const combined = (rule: RobustRule, outliers: number) => [
    ...combineRobustly(rule, vectors, outliers),
  ]
  assert.deepEqual(combined('median', 1), [4, 0])
  // Without 1 and 100, and without -50 and 1.
  assert.deepEqual(combined('trimmed-mean', 1), [floats(11 / 3)[0], floats(1 / 3)[0]])
  // Squared distances to the two nearest others: 1 + 10, 1 + 5, 1 + 5 and 1 + 10. So 2 and 4 are best.
  assert.deepEqual(combined('krum', 1), [2, 0])
  assert.deepEqual(combined('multi-krum', 1), [3, 0.5])
  // The geometric median of the corners of a square and its centre is the centre.
  const square = [floats(0, 0), floats(0, 2), floats(2, 0), floats(2, 2), floats(1, 1)]
  for (const value of combineRobustly('geometric-median', square))
    assert.ok(Math.abs(value - 1) < 1e-6)
})

test('whatever a third of the updates says, the result stays near the others', async () => {
  const wild = fc.array(fc.float({ noNaN: true, min: -1e6, max: 1e6 }), {
    minLength: 2,
    maxLength: 2,
  })
  await fc.assert(
    fc.property(fc.array(wild, { maxLength: 3 }), fc.constantFrom(...robustRules), (lies, rule) => {
      const honest = Array.from({ length: 7 }, (_, at) => floats(1 + at / 100, -1 - at / 100))
      const combined = combineRobustly(rule, [...lies.map((lie) => floats(...lie)), ...honest])
      for (const [at, value] of combined.entries())
        assert.ok(Math.abs(Math.abs(value) - 1) < 0.5 && value * (at === 0 ? 1 : -1) > 0, `${rule}`)
    }),
    { numRuns: 200, seed: 296 },
  )
})

test('the largest float in one update carries no rule away', () => {
  const vectors = [floats(1, 2), floats(2, 1), floats(1, 1), floats(2, 2), floats(3e38, -3e38)]
  for (const rule of robustRules) {
    const combined = combineRobustly(rule, vectors, 1)
    assert.ok(
      combined.every((value) => value > 0.5 && value < 2.5),
      `${rule}: ${combined}`,
    )
  }
})

test('a rule refuses more outliers than it can withstand', () => {
  const vectors = [floats(1), floats(2), floats(3), floats(4)]
  assert.throws(() => combineRobustly('krum', vectors, 1), { code: 'LEARNING_OPTION_INVALID' })
  assert.throws(() => combineRobustly('median', vectors, 2), { code: 'LEARNING_OPTION_INVALID' })
  assert.throws(() => combineRobustly('median', []), { code: 'LEARNING_WEIGHTS_INVALID' })
})

test('with reversed and scaled updates the mean collapses, and every robust rule goes on learning', {
  tags: ['slow'],
}, () => {
  verifies('R296')
  const workers = 7
  const plan = { ...defaultPlan, workers, examples: 2_100, epochs: 3, testExamples: 300 }
  const shape = [784, 24, 10]
  const digits = testDigits(plan)
  const shards = planRound(plan, 0).map((task) => loadShard(task))
  const accuracyWith = (combine: (updates: Float32Array[]) => Float32Array) => {
    let { weights } = firstNetwork({ ...plan, shape })
    for (let round = 0; round < 3; round += 1) {
      const updates = planRound({ ...plan, shape }, round).map((task, at) => {
        const work = runTask(task, weights, shards[at]!)
        let step = work.next()
        while (step.done !== true) step = work.next()
        const trained = step.value.update.weights
        // Two of seven workers push the other way, five times as far.
        return at < 2 ? weights.map((old, of) => old - 5 * (trained[of]! - old)) : trained
      })
      weights = combine(updates)
    }
    return evaluate(networkFromWeights(shape, weights), digits).accuracy
  }
  const mean = (updates: Float32Array[]) => combineRobustly('trimmed-mean', updates, 0)
  const collapsed = accuracyWith(mean)
  assert.ok(collapsed < 0.3, `the mean reaches ${collapsed}`)
  for (const rule of robustRules) {
    const accuracy = accuracyWith((updates) => combineRobustly(rule, updates))
    assert.ok(accuracy > 0.6, `${rule} reaches ${accuracy}`)
  }
})

test('a clip limits the norm of a change, and follows the middle of the norms', () => {
  verifies('R243')
  const fixed = new ChangeClip({ norm: 5, isFixed: true })
  assert.deepEqual(fixed.apply(floats(30, 40)), floats(3, 4))
  assert.deepEqual(fixed.apply(floats(0.5, 0)), floats(0.5, 0))
  fixed.endRound()
  assert.equal(fixed.norm, 5)
  const adaptive = new ChangeClip({ norm: 100 })
  for (let round = 0; round < 100; round += 1) {
    for (const norm of [1, 2, 3, 4, 5]) adaptive.apply(floats(norm))
    adaptive.endRound()
  }
  assert.ok(adaptive.norm > 1.9 && adaptive.norm < 3.7, `${adaptive.norm}`)
})
