import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PrivacyLedger } from '@myelin/learning'

const budget = { epsilon: 10, delta: 1e-5 }

test('noise that is next to nothing, or no number, exceeds every budget', () => {
  for (const noise of [0, Number.MIN_VALUE, 1e-200, 1e-160, 1e-99, -1, Number.NaN])
    for (const kind of [
      { rate: 1 },
      { rate: 0.5 },
      { rate: 2 ** -18 },
      { scale: 2 ** 14, values: 7851 },
    ])
      assert.ok(!new PrivacyLedger(budget).spend({ ...kind, noise, steps: 1 }).ok, `${noise}`)
})

test('no use gives anything back', () => {
  for (const steps of [-1, Number.NaN]) {
    const ledger = new PrivacyLedger(budget)
    assert.ok(!ledger.spend({ rate: 1, noise: 4, steps }).ok)
    assert.equal(ledger.spent, 0)
  }
})

test('at the extremes of a task, epsilon is a number that grows with the steps', {
  tags: ['slow'],
}, () => {
  for (const delta of [1e-300, 1e-5, 0.9])
    for (const noise of [0.01, 1, 1e6])
      for (const rate of [2 ** -18, 0.5, 1 - 2 ** -12]) {
        const ledger = new PrivacyLedger({ epsilon: 1, delta })
        ledger.charge({ rate, noise, steps: 1 })
        const once = ledger.spent
        ledger.charge({ rate, noise, steps: 2 ** 28 })
        assert.ok(once >= 0 && ledger.spent >= once, `${[delta, noise, rate, once, ledger.spent]}`)
      }
})
