import assert from 'node:assert/strict'
import { test } from 'node:test'
import { IdlePadding } from '@myelin/htx'
import { SeededRandom, VirtualClock, verifies } from '@myelin/testkit'

test('a silent connection sends bytes of random length at random times', async () => {
  verifies('R252')
  const clock = new VirtualClock()
  const sent: { readonly atMs: number; readonly bytes: number }[] = []
  using padding = new IdlePadding({
    clock,
    random: new SeededRandom('padding'),
    pad: (bytes) => void sent.push({ atMs: clock.monotonicMs(), bytes }),
  })
  await clock.advance(600_000)
  const gaps = sent.slice(1).map(({ atMs }, i) => atMs - (sent[i]?.atMs ?? 0))
  assert.ok(gaps.length > 500)
  // The bounds of HTX 1.1 §5.5.
  assert.ok(Math.min(...gaps) >= 200 && Math.max(...gaps) <= 1_200)
  const sizes = sent.map(({ bytes }) => bytes)
  assert.ok(Math.min(...sizes) >= 0 && Math.max(...sizes) <= 3_072)
  assert.ok(new Set(gaps).size > 300 && new Set(sizes).size > 300)
  padding[Symbol.dispose]()
})

test('a connection that sends has no padding, and neither has one that is closed', async () => {
  const clock = new VirtualClock()
  let count = 0
  const padding = new IdlePadding({
    clock,
    random: new SeededRandom(1),
    pad: () => {
      count += 1
    },
  })
  for (let i = 0; i < 100; i += 1) {
    padding.sent()
    await clock.advance(100)
  }
  assert.equal(count, 0)
  padding[Symbol.dispose]()
  await clock.advance(60_000)
  assert.equal(count, 0)
})
