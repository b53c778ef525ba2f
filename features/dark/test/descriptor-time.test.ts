// The time in a descriptor.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { descriptorTime } from '../src/descriptor-time.ts'

const startMs = Date.UTC(2030, 0, 1)
const seedOf = (number: number) => new Uint8Array(32).fill(number)

test('it rises without a stored counter, and lies up to 40 minutes ahead', () => {
  let lastMs = 0
  for (let nowMs = startMs; nowMs < startMs + 3_600_000; nowMs += 7_001) {
    const madeMs = descriptorTime(seedOf(1), nowMs)
    assert.ok(madeMs > lastMs && madeMs > nowMs && madeMs <= nowMs + 2_400_000)
    lastMs = madeMs
  }
})

test('it does not tell when in a slot a descriptor was made', () => {
  const minutesAt = (afterMs: number) =>
    Array.from(
      { length: 200 },
      (_, i) => (descriptorTime(seedOf(i), startMs + afterMs) - startMs) / 60_000,
    )
  for (const minutes of [minutesAt(0), minutesAt(1_199_000)])
    assert.ok(Math.min(...minutes) < 22 && Math.max(...minutes) > 38)
})

test('it rises over a small step back of the clock, and follows a large one', () => {
  const lastMs = descriptorTime(seedOf(1), startMs)
  assert.equal(descriptorTime(seedOf(1), startMs - 60_000, lastMs), lastMs + 1)
  assert.ok(descriptorTime(seedOf(1), startMs - 5 * 3_600_000, lastMs) < startMs)
})
