// Google's dp_accounting as the judge, by its package for Python.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PrivacyLedger } from '@myelin/learning'
import { runTool, SeededRandom } from '@myelin/testkit'

/** Adds up privacy losses, and prints ε for each case. */
const program = `
import json, sys
import dp_accounting as dp
from dp_accounting.pld.pld_privacy_accountant import PLDAccountant
for uses, delta in json.loads(sys.argv[1]):
    accountant = PLDAccountant(value_discretization_interval=1e-4)
    for use in uses:
        event = dp.PoissonSampledDpEvent(use["rate"], dp.GaussianDpEvent(use["noise"]))
        accountant.compose(event, use["steps"])
    print(accountant.get_epsilon(delta))
`
const { code } = await runTool('python3', ['-c', 'import dp_accounting']).catch(() => ({
  code: 1,
}))

test('another accountant comes to the same epsilon for any uses', {
  skip: code !== 0 && 'dp-accounting for Python is not installed',
}, async () => {
  const random = new SeededRandom('accounts')
  const between = (low: number, high: number) => low * (high / low) ** (random.u32() / 2 ** 32)
  const cases = Array.from({ length: 8 }, () => {
    const uses = Array.from({ length: 1 + (random.u32() % 3) }, () => ({
      rate: between(0.001, 0.5),
      noise: between(0.8, 10),
      steps: Math.round(between(1, 2_000)),
    }))
    return [uses, between(1e-8, 1e-3)] as const
  })
  const { stdout, stderr } = await runTool('python3', ['-c', program, JSON.stringify(cases)])
  const expected = stdout.trim().split('\n').map(Number)
  assert.equal(expected.length, cases.length, stderr)
  for (const [at, [uses, delta]] of cases.entries()) {
    const ledger = new PrivacyLedger({ epsilon: 1_000, delta })
    for (const use of uses) ledger.charge(use)
    const error = Math.abs(ledger.spent - expected[at]!)
    // The grid of the other accountant is too coarse for the smallest values.
    assert.ok(
      error < 0.01 * expected[at]! + 1e-4,
      `${JSON.stringify(cases[at])}: ${ledger.spent}, not ${expected[at]}`,
    )
  }
})
