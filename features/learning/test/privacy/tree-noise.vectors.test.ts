// The values of epsilon are those of Google's dp_accounting for a tree (SingleEpochTreeAggregationDpEvent).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defaultPlan, PrivacyLedger, privacyUse } from '@myelin/learning'
import { SeededRandom, verifies } from '@myelin/testkit'
import { epsilonOf, renyiDivergences } from '../../src/privacy/renyi.ts'
import { TreeNoise, treeLevels } from '../../src/privacy/tree-noise.ts'

test('a tree costs what dp_accounting computes for it', () => {
  verifies('R241')
  for (const [noise, epsilon] of [
    [1.13, 18.70961],
    [8.83, 1.773192],
  ] as const) {
    const use = { rate: 1, steps: treeLevels(1_600), noise }
    const spent = epsilonOf(renyiDivergences(use), 1e-6)
    assert.ok(Math.abs(spent - epsilon) < 1e-3, `${spent}`)
  }
})

test('the noise in the sum of all rounds is that of as many nodes as there are ones in their number', () => {
  const length = 20_000
  const tree = new TreeNoise(new SeededRandom('tree'), length)
  const sum = new Float64Array(length)
  for (let round = 1; round <= 12; round += 1) {
    const change = tree.next()
    for (let at = 0; at < length; at += 1) sum[at]! += change[at]!
    const variance = sum.reduce((total, value) => total + value * value, 0) / length
    const nodes = [...round.toString(2)].filter((digit) => digit === '1').length
    assert.ok(Math.abs(variance / nodes - 1) < 0.05, `${round}: ${variance}`)
  }
})

test('an example is paid for once in each epoch, at its first round', () => {
  const privacy = { noise: 10, noiseBy: 'tree' as const }
  const plan = { ...defaultPlan, rounds: 14, epochs: 2, privacy }
  const steps = Array.from({ length: 15 }, (_, rounds) => privacyUse(plan, rounds).steps)
  // Seven rounds are the leaves of a tree with three levels.
  assert.deepEqual(steps, [0, ...Array(7).fill(3), ...Array(7).fill(6)])
  const ledger = new PrivacyLedger({ epsilon: 100, delta: 1e-5 })
  ledger.charge(privacyUse(plan, 14))
  assert.ok(ledger.spent > 0)
})
