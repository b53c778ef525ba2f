// The expected values are those of Google's dp_accounting, which adds up privacy losses on a grid of 1e-4, and
// the noise that Opacus finds with its PRV accountant (tests/accountants_test.py).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noiseFor, PrivacyLedger } from '@myelin/learning'
import { verifies } from '@myelin/testkit'

type Row = readonly [rate: number, noise: number, steps: number, delta: number, epsilon: number]
const rows: readonly Row[] = [
  [0.04, 1.5, 2_250, 1e-5, 6.768787],
  [250 / 60_000, 1.3, 3_600, 1e-5, 0.85303],
  [256 / 60_000, 1.1, 14_062, 1e-5, 2.381686],
  [250 / 60_000, 0.7, 10_800, 1e-5, 5.562178],
  [256 / 60_000, 1.3, 4_687, 1e-5, 1.007339],
  [256 / 60_000, 0.7, 16_406, 1e-5, 7.094811],
  [0.01, 4, 10_000, 1e-5, 0.946999],
  [0.01, 1, 1_000, 1e-6, 2.124523],
  [0.01, 1, 1_000, 1e-10, 3.290499],
  [0.00256, 0.9, 4_900, 1e-5, 1.139973],
  [0.005, 0.8, 1_000, 1e-6, 2.004112],
  [100 / 3_400, 1, 1_500, 1 / 3_400, 5.968428],
  [1, 4.530877117, 1, 1e-6, 0.927392],
  [1, 10, 100, 1e-5, 4.377178],
  [0.1, 2, 500, 1e-5, 5.55547],
  // The least noise for one query, from the tests of dp_accounting.
  [0.01, 0.67379294682, 1, 1e-5, 1],
]

function ledgerAfter(delta: number, ...uses: Parameters<PrivacyLedger['charge']>[0][]) {
  const ledger = new PrivacyLedger({ epsilon: 100, delta })
  for (const use of uses) ledger.charge(use)
  return ledger
}

test('epsilon is that of dp_accounting', () => {
  verifies('R241')
  for (const [rate, noise, steps, delta, epsilon] of rows) {
    const { spent } = ledgerAfter(delta, { rate, noise, steps })
    assert.ok(Math.abs(spent / epsilon - 1) < 1e-3, `${[rate, noise, steps]} is ${spent}`)
  }
})

test('the noise for a budget is what Opacus finds for it', () => {
  for (const [steps, expected] of [
    [2_250, 1.34765625],
    [2_000, 1.2915],
  ] as const) {
    const noise = noiseFor({ rate: 0.04, steps }, { epsilon: 8, delta: 1e-5 })
    assert.ok(Math.abs(noise - expected) < 2e-3, `${noise}`)
  }
})

test('steps cost the same whether they are entered together or one after the other', () => {
  const use = { rate: 0.1, noise: 2, steps: 250 }
  const other = { rate: 1, noise: 20, steps: 3 }
  const ledger = ledgerAfter(1e-5, use, other, use)
  assert.deepEqual(ledger.uses, [other, { ...use, steps: 500 }])
  const { spent } = ledgerAfter(1e-5, other, { ...use, steps: 500 })
  assert.ok(Math.abs(ledger.spent - spent) < 1e-9)
  assert.ok(spent > 5.55547)
})

test('a use that would exceed the budget is refused, and costs nothing', () => {
  verifies('R241')
  const ledger = new PrivacyLedger({ epsilon: 2, delta: 1e-5 })
  const use = { rate: 0.01, noise: 1, steps: 100 }
  assert.equal(ledger.spent, 0)
  let last = 0
  for (;;) {
    const spent = ledger.spend(use)
    if (!spent.ok) break
    assert.ok(spent.value > last && spent.value <= 2)
    last = spent.value
  }
  assert.ok(last > 1.5)
  assert.equal(ledger.spent, last)
  assert.ok(!ledger.spend({ ...use, noise: 0, steps: 1 }).ok)
  assert.ok(ledger.spend({ ...use, steps: 1 }).ok)
})
