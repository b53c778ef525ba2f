import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '@myelin/testkit'
import { lnChance, SkellamNoise } from '../../src/privacy/skellam-noise.ts'

test('the chances of Poisson numbers follow their definition', () => {
  // e^-mean mean^count / count!, from count to count.
  for (const mean of [60, 3_000]) {
    let ln = -mean
    for (let count = 0; count < 2 * mean; count += 1) {
      // Fewer than ten have hardly any chance.
      if (count >= 10)
        assert.ok(Math.abs(lnChance(count, mean) - ln) < 1e-8 * (1 + Math.abs(ln)), `${count}`)
      ln += Math.log(mean / (count + 1))
    }
  }
  // Near a large mean, the distribution is normal.
  const mean = 2 ** 40
  const normal = -0.5 * Math.log(2 * Math.PI * mean)
  assert.ok(Math.abs(lnChance(mean, mean) - normal) < 1e-9)
  assert.ok(Math.abs(lnChance(mean + 2 ** 20, mean) - (normal - 0.5)) < 1e-5)
})

test('the noise is as likely to be small or large as its chances say', () => {
  const variance = 150
  const noise = new SkellamNoise(new SeededRandom('skellam'), variance)
  const count = 200_000
  const seen = new Map<number, number>()
  for (let at = 0; at < count; at += 1) {
    const value = noise.next()
    seen.set(value, (seen.get(value) ?? 0) + 1)
  }
  // Pearson's test: the chance of each number is the sum over all pairs of Poisson numbers with that difference.
  const chanceOf = (difference: number) => {
    let sum = 0
    for (let low = 0; low < 2 * variance; low += 1)
      sum += Math.exp(lnChance(low, variance / 2) + lnChance(low + difference, variance / 2))
    return sum
  }
  let distance = 0
  const numbers = Array.from({ length: 61 }, (_, at) => at - 30)
  for (const number of numbers) {
    const expected = count * chanceOf(Math.abs(number))
    distance += ((seen.get(number) ?? 0) - expected) ** 2 / expected
  }
  // With 61 degrees of freedom, 110 is exceeded once in 10,000 runs.
  assert.ok(distance < 110, `${distance}`)
})

test('noise that would hide nothing is refused', () => {
  assert.throws(() => new SkellamNoise(new SeededRandom(''), 1), {
    code: 'LEARNING_OPTION_INVALID',
  })
})
