import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { skellamDivergence } from '../../src/privacy/skellam.ts'

/** The chance of each whole number from -`reach` to `reach`, as the difference of two Poisson numbers. */
function chancesOf(variance: number, reach: number): Float64Array {
  const mean = variance / 2
  const poisson = new Float64Array(4 * reach)
  let ln = -mean
  for (let count = 0; count < poisson.length; count += 1) {
    poisson[count] = Math.exp(ln)
    ln += Math.log(mean / (count + 1))
  }
  return Float64Array.from({ length: 2 * reach + 1 }, (_, at) => {
    const difference = Math.abs(at - reach)
    let sum = 0
    for (let low = 0; low + difference < poisson.length; low += 1)
      sum += poisson[low]! * poisson[low + difference]!
    return sum
  })
}

/** The divergence by its definition, if an example moves the result by `change`. */
function exactDivergence(chances: Float64Array, change: number, order: number): number {
  let sum = 0
  for (let at = change; at < chances.length; at += 1)
    sum += chances[at - change]! ** order * chances[at]! ** (1 - order)
  return Math.log(sum) / (order - 1)
}

test('the account of shared noise is never below the truth, and near it', () => {
  verifies('R241')
  for (const [variance, change] of [
    [400, 3],
    [400, 12],
    [100, 5],
  ] as const) {
    const chances = chancesOf(variance, 12 * Math.ceil(Math.sqrt(variance)))
    for (const order of [2, 3, 5, 8]) {
      // One number may change by one more than before it was rounded.
      const scale = change - 1
      const use = { noise: Math.sqrt(variance) / scale, steps: 1, scale, values: 1 }
      const [bound, exact] = [
        skellamDivergence(use, order),
        exactDivergence(chances, change, order),
      ]
      assert.ok(bound >= exact && bound < 1.1 * exact, `${[variance, change, order, bound, exact]}`)
    }
  }
})
