import assert from 'node:assert/strict'
import { test } from 'node:test'
import { attacks, daySeconds, habits, replay } from '@myelin/fixtures/guard/traces'
import { verifies } from '@myelin/testkit'
import * as fc from 'fast-check'
import { addToSum } from '../src/detectors/cumulative-sum.ts'
import { DistinctCount } from '../src/detectors/distinct-count.ts'
import { LeakyBucket } from '../src/detectors/leaky-bucket.ts'
import { MovingAverage } from '../src/detectors/moving-average.ts'

for (const habit of Object.keys(habits)) {
  test(`a correct peer raises at most one alarm in two days, none that restrains it: ${habit}`, () => {
    verifies('R075', 'R192')
    const alarms = replay({ seed: 'correct', habit, seconds: 2 * daySeconds })
    assert.ok(alarms.length <= 1, JSON.stringify(alarms))
    assert.ok(alarms.every(({ severity }) => severity === 'low' || severity === 'medium'))
  })
}

/** Seconds until an alarm of the right kind, at most. */
const delays: Readonly<Record<string, number>> = {
  'a flood of 1,000 messages a second': 10,
  'ten times the traffic, by day and night': 300,
  'another message type tried each second': 15,
  'one forbidden type sent ten times a second': 10,
  'a revoked certificate shown every five seconds': 90,
  'a broken or repeated record each minute': 300,
  'a stranger each second from one network': 15,
  'one connection each from 300 networks a minute': 120,
}

for (const [name, { kind, over }] of Object.entries(attacks)) {
  test(`noticed within ${delays[name]} s as ${kind}: ${name}`, () => {
    verifies('R075', 'R184', 'R192')
    const startSecond = 7200
    const attack = { name, startSecond }
    const alarms = replay({ seed: 'attack', habit: over, seconds: startSecond + 600, attack })
    const first = alarms.find((alarm) => alarm.kind === kind && alarm.second >= startSecond)
    assert.ok(first !== undefined, 'not noticed')
    assert.ok(
      first.second - startSecond <= (delays[name] as number),
      `after ${first.second - startSecond} s`,
    )
  })
}

test('a bucket overflows above its capacity, and leaks meanwhile', () => {
  const bucket = new LeakyBucket({ capacity: 2, leakPerSecond: 1 })
  const pour = (...timesMs: number[]) => timesMs.map((ms) => bucket.add('x', ms))
  assert.deepEqual(pour(0, 0, 0), [false, false, true])
  assert.deepEqual(pour(1000, 1000, 3000, 3000, 3000), [false, false, false, false, true])
})

test('a bucket of distinct values counts each once', () => {
  const bucket = new LeakyBucket({ capacity: 2, leakPerSecond: 0.001, isDistinct: true })
  assert.deepEqual(
    ['a', 'a', 'a', 'b', 'b', 'c'].map((value) => bucket.add(value, 0)),
    [false, false, false, false, false, true],
  )
})

test('nobody teaches the average a flood in one stroke', () => {
  const average = new MovingAverage({ alpha: 0.05, warmUp: 30, deviationMin: 1, learntMax: 3 })
  for (let i = 0; i < 100; i += 1) average.add(10)
  assert.equal(average.add(1000), 990)
  // 3 deviations of 1, weighed with 0.05.
  assert.ok(Math.abs(average.mean - 10.15) < 1e-9)
})

test('a shift of one deviation is found by the sum of many samples', () => {
  // ARL tables of CUSUM: k = 0.5, h = 5 finds a shift of 1 σ in about 10 samples (Montgomery, table 9.3).
  const numbers = [0]
  const sum = { add: (score: number) => addToSum({ slack: 0.5, threshold: 5 }, numbers, 0, score) }
  let samples = 1
  while (!sum.add(1)) samples += 1
  assert.equal(samples, 11)
})

test('different values are counted to within a few percent, whatever their number', {
  tags: ['slow'],
}, async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 20_000 }),
      fc.uint8Array({ minLength: 16 }),
      (count, secret) => {
        const distinct = new DistinctCount(secret)
        for (let i = 0; i < count; i += 1) distinct.add(`value ${i}`)
        distinct.add('value 0')
        // Five standard errors of 1.04/√1024.
        assert.ok(
          Math.abs(distinct.estimate - count) <= Math.max(2, count * 0.1625),
          `${distinct.estimate}`,
        )
      },
    ),
    { numRuns: 20 },
  )
})
