// What a vault has confirmed survives the end of its process and of the power, and has its effect once.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cutIsImpossible } from '../../../../lab/faults/crash/power-cut.ts'
import { crashRounds } from '../../../../lab/faults/crash/rounds.ts'
import { vaultSubject } from '../../../../lab/faults/crash/vault.ts'

test('kills lose no change that was confirmed, and repeat none', async () => {
  const { answers, faults } = await crashRounds(vaultSubject, { rounds: 2 })
  assert.deepEqual(faults, [])
  assert.ok(answers > 0)
})

test('a power cut loses no change that was confirmed', { skip: cutIsImpossible() }, async () => {
  const { answers, faults } = await crashRounds(vaultSubject, { rounds: 2, isPowerCut: true })
  assert.deepEqual(faults, [])
  assert.ok(answers > 0)
})
