// A map for entries that come and go.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getHeapSpaceStatistics } from 'node:v8'
import * as fc from 'fast-check'
import { TransientMap } from '../src/transient-map.ts'

test('it holds what a Map holds, in the same order, however often it is copied', async () => {
  const step = fc.tuple(fc.boolean(), fc.nat(40))
  const same = fc.property(fc.array(step, { minLength: 2000, maxLength: 3000 }), (steps) => {
    const [ours, plain] = [new TransientMap<number, number>(), new Map<number, number>()]
    for (const [i, [isAdded, key]] of steps.entries()) {
      for (const map of [ours, plain]) isAdded ? map.set(key, i) : map.delete(key)
      assert.deepEqual(
        [ours.size, ours.has(key), ours.get(key)],
        [plain.size, isAdded, plain.get(key)],
      )
    }
    assert.deepEqual([...ours], [...plain])
  })
  await fc.assert(same, { seed: 1, numRuns: 5 })
})

test('values that were deleted do not reach the old generation', () => {
  const map = new TransientMap<number, readonly number[]>()
  // Entries that stay for some collections take the table of the map to the old generation.
  const churn = (rounds: number, garbage: number) => {
    for (let round = 0; round < rounds; round += 1) {
      for (let key = 0; key < 100; key += 1) map.set(key, new Array(32).fill(key))
      for (let i = 0; i < garbage; i += 1) map.set(0, new Array(1000).fill(i))
      for (let key = 0; key < 100; key += 1) map.delete(key)
    }
  }
  churn(1, 20_000)
  const oldBytes = () =>
    getHeapSpaceStatistics().find((one) => one.space_name === 'old_space')?.space_used_size ??
    Number.NaN
  const before = oldBytes()
  let most = before
  // These values have about 80 MB.
  for (let i = 0; i < 30; i += 1) {
    churn(100, 0)
    most = Math.max(most, oldBytes())
  }
  assert.ok(most - before < 10e6, `${most - before} bytes`)
})
