import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Random } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { SeededRandom } from '@myelin/learning'
import { verifies } from '@myelin/testkit'
import { markRestored, stateSpent } from '../../../src/privacy/restored-account.ts'
import { chargePredictions } from '../../../src/tables/use/prediction-account.ts'
import { PredictionNoise } from '../../../src/tables/use/prediction-noise.ts'

const key = 'prediction-account.json'

function noiseOf(epsilon: number): PredictionNoise {
  const source = new SeededRandom(1)
  const fill: Random['fill'] = (bytes) => {
    const words = new Uint16Array(bytes.buffer)
    for (let at = 0; at < words.length; at += 1) words[at] = source.below(65_536)
    return bytes
  }
  return new PredictionNoise({ fill }, epsilon)
}

function assertShare(values: number[], fits: (value: number) => boolean, expected: number): void {
  const share = values.filter(fits).length / values.length
  const error = Math.sqrt((expected * (1 - expected)) / values.length)
  assert.ok(Math.abs(share - expected) < 4 * error, `${share} is not ${expected}`)
}

test('the true class is e^ε times as likely as each other one', () => {
  verifies('R202')
  const noise = noiseOf(Math.log(4))
  const answers = Array.from({ length: 20_000 }, () => noise.hideClass(1, 3))
  for (const [place, chance] of [1 / 6, 4 / 6, 1 / 6].entries())
    assertShare(answers, (answer) => answer === place, chance)
})

test('a number is cut to the range and gets Laplace noise of the scale range / ε', () => {
  const noise = noiseOf(2)
  const answers = Array.from({ length: 4_000 }, () => noise.hideNumber(-1e9, [-10, 90]))
  assert.ok(answers.every((one) => one >= -10 && one <= 90 && /^-?\d+(\.\d)?$/.test(`${one}`)))
  assertShare(answers, (answer) => answer === -10, 1 / 2)
  assertShare(answers, (answer) => answer >= 40, Math.exp(-1) / 2)
  assertShare(answers, (answer) => answer === 90, Math.exp(-2) / 2)
})

test('the account adds up exactly, and a refusal costs nothing', async () => {
  const store = memoryStore()
  const charge = (count: number) => chargePredictions(store, { count, epsilon: 0.1, budget: 0.6 })
  assert.equal(await charge(3), 0.3)
  await assert.rejects(charge(4), /enough for 3 of 4 rows/)
  assert.equal(await charge(3), 0.6)
  await assert.rejects(charge(1), /exceed the budget/)
})

test('a restored or damaged account gives nothing back', async () => {
  const store = memoryStore()
  const charge = () => chargePredictions(store, { count: 1, epsilon: 1, budget: 10 })
  await charge()
  await markRestored(store, key)
  await assert.rejects(charge(), /counts as used up/)
  await stateSpent(store, key, 5)
  assert.deepEqual([await charge(), await charge()], [6, 7])
  await store.put(key, new TextEncoder().encode('{"version":1,"millionths":0}'))
  await assert.rejects(charge(), /is damaged/)
})
