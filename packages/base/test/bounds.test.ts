import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TokenBucket } from '@myelin/base'
import * as fc from 'fast-check'

test('a bucket never gives more than its burst and its rate allow, whatever the clock does', async () => {
  const steps = fc.array(
    fc.tuple(fc.integer({ min: -50, max: 500 }), fc.integer({ min: 1, max: 20 })),
    { maxLength: 200 },
  )
  await fc.assert(
    fc.property(steps, (list) => {
      const bucket = new TokenBucket({ perSecond: 100, burst: 50 }, 0)
      let [nowMs, latestMs, taken] = [0, 0, 0]
      for (const [passMs, tokens] of list) {
        nowMs += passMs
        latestMs = Math.max(latestMs, nowMs)
        if (bucket.take(tokens, nowMs)) taken += tokens
        assert.ok(taken <= 50 + latestMs / 10 + 1e-6)
      }
    }),
  )
})

test('the wait for tokens is long enough and no longer', () => {
  const bucket = new TokenBucket({ perSecond: 10, burst: 5 }, 0)
  assert.equal(bucket.take(5, 0), true)
  assert.equal(bucket.waitMs(1, 0), 100)
  assert.equal(bucket.take(1, 99), false)
  assert.equal(bucket.take(1, 100), true)
  assert.equal(bucket.waitMs(6, 100), Number.POSITIVE_INFINITY)
})

test('a bucket in debt has no tokens until the debt is paid back', () => {
  const bucket = new TokenBucket({ perSecond: 10, burst: 5 }, 0)
  bucket.spend(7, 0)
  assert.equal(bucket.waitMs(1, 0), 300)
  assert.deepEqual([bucket.take(1, 299), bucket.take(1, 301)], [false, true])
})

test('a bucket with another rate has used what it had used', () => {
  const bucket = new TokenBucket({ perSecond: 1, burst: 10 }, 0)
  assert.ok(bucket.take(8, 0))
  bucket.adopt({ perSecond: 1, burst: 9 }, 0)
  assert.deepEqual([bucket.take(2, 0), bucket.take(1, 0)], [false, true])
})
