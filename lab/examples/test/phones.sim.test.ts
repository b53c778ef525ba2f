import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { days } from '../../../examples/phones/day.ts'
import { night } from '../../../examples/phones/night.ts'
import { valley } from '../../../examples/phones/valley.ts'

test('phones and an orchestrator that never meet train one model, each round by all of them', async () => {
  const { weights, hours, meetings } = await days(1)
  // Each round goes half of the way to 3, the mean of what the phones have seen.
  assert.deepEqual(
    weights.map((weight) => Math.round(weight * 1000) / 1000),
    [1.5, 2.25, 2.625],
  )
  assert.ok(hours > 3, `${hours} hours`)
  assert.equal(meetings, 0)
})

test('beacons train with their phones, and an orchestrator with the beacons, across outages', async () => {
  verifies('R239')
  const { weight, status, known } = await night(1)
  assert.equal(status, 'finished')
  // In the north two phones have seen 1, 3 and 2, in the south two have seen 2, 3, 4 and 4. Two rounds go
  // three quarters of the way to the mean. The phones with an empty battery have seen 100.
  const mean = (1 + 3 + 2 + 2 + 3 + 4 + 4) / 7
  assert.ok(Math.abs(weight - 0.75 * mean) < 1e-6, `${weight}`)
  assert.deepEqual(known, Array(6).fill(weight))
})

test('a phone that only ever meets a courier trains along, and learns how the training ended', async () => {
  verifies('R239')
  const { status, rounds, weight, hours } = await valley(1)
  // The courier has seen 2 and the phone 4. Each of two rounds goes half of the way to their mean.
  assert.deepEqual({ status, rounds, weight }, { status: 'finished', rounds: 2, weight: 2.25 })
  assert.ok(hours > 1, `${hours} hours`)
})
