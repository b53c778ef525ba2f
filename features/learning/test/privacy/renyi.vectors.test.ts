// The expected values are those that Opacus (tests/accountants_test.py) and Google's dp_accounting
// (rdp_privacy_accountant_test.py) test, or that Opacus computes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { lnErfc } from '../../src/privacy/ln-erfc.ts'
import { epsilonOf, renyiDivergences, renyiOrders } from '../../src/privacy/renyi.ts'

type Row = readonly [rate: number, noise: number, steps: number, delta: number, epsilon: number]
const rows: readonly Row[] = [
  [0.04, 1.5, 2_250, 1e-5, 7.32911117143],
  [0.04, 1.416, 2_250, 1e-5, 7.99816],
  [0.04, 1.3562, 2_000, 1e-5, 7.99939],
  [250 / 60_000, 1.3, 3_600, 1e-5, 0.9422],
  [256 / 60_000, 1.1, 14_062, 1e-5, 2.59656],
  [250 / 60_000, 0.7, 10_800, 1e-5, 6.23295],
  [256 / 60_000, 1.3, 4_687, 1e-5, 1.10644],
  [0.01, 4, 10_000, 1e-5, 1.03549],
  [0.01, 1, 1_000, 1e-6, 2.43669],
  [0.00256, 0.9, 4_900, 1e-5, 1.48661],
  [0.005, 0.8, 1_000, 1e-6, 2.62654],
  [100 / 3_400, 1, 1_500, 1 / 3_400, 6.69651],
  [1, 4.530877117, 1, 1e-6, 1],
]

function epsilonAfter([rate, noise, steps, delta]: Row): number {
  return epsilonOf(renyiDivergences({ rate, noise, steps }), delta)
}

test('epsilon is that of Opacus', () => {
  verifies('R241')
  for (const row of rows) {
    // Most of the values are published with five decimals, and the first one with eleven.
    const tolerance = row === rows[0] ? 1e-10 : 6e-6
    assert.ok(Math.abs(epsilonAfter(row) - row[4]) < tolerance, `${row} is ${epsilonAfter(row)}`)
  }
})

test('the divergences at single orders are exact', () => {
  const divergences = renyiDivergences({ rate: 0.01, noise: 2.5, steps: 50 })
  const at = (order: number) =>
    divergences[renyiOrders.findIndex((one) => Math.abs(one - order) < 1e-9)]!
  for (const [order, value] of [
    [1.5, 6.50070897e-4],
    [2.5, 1.08541806e-3],
    [5, 2.18075656e-3],
    [50, 2.38460375e-2],
  ] as const)
    assert.ok(Math.abs(at(order) / value - 1) < 1e-8, `${order}: ${at(order)}`)
})

test('the complementary error function has the values of the tables', () => {
  // Abramowitz and Stegun, table 7.1, and the expansion for large arguments (7.1.23).
  for (const [x, erfc] of [
    [0.5, 0.4795001222],
    [1, 0.1572992071],
    [2, 0.004677735],
    [-1, 1.8427007929],
  ] as const)
    assert.ok(Math.abs(Math.exp(lnErfc(x)) - erfc) < 1e-10, `${x}`)
  const far = -(40 ** 2) - Math.log(40 * Math.sqrt(Math.PI)) + Math.log(1 - 1 / (2 * 40 ** 2))
  assert.ok(Math.abs(lnErfc(40) - far) < 1e-6)
})
