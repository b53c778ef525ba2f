// How much work a dark domain asks of its callers.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WorkLevel, workBitsMax } from '@myelin/dark'
import { VirtualClock } from '@myelin/testkit'

function flood(level: WorkLevel, calls = 100): number {
  return Array.from({ length: calls }, () => level.called()).filter(Boolean).length
}

test('few callers need no work, and a flood raises it step by step', async () => {
  const clock = new VirtualClock()
  const level = new WorkLevel(clock)
  assert.equal(flood(level, 64), 0)
  assert.equal(level.bits, 0)
  assert.equal(flood(level), 1, 'one change, which needs time to show its effect')
  assert.equal(level.bits, 12)
  assert.equal(level.bitsMin, 0, 'callers may not know the new level yet')
  await clock.advance(20_000)
  assert.equal(level.bitsMin, 12)
  flood(level, 200)
  assert.deepEqual([level.bits, level.bitsMin], [14, 12])
})

test('the work has a limit, and ends when the flood does', async () => {
  const clock = new VirtualClock()
  const level = new WorkLevel(clock)
  for (let step = 0; step < 20; step += 1) {
    flood(level, 200)
    await clock.advance(20_000)
  }
  assert.equal(level.bits, workBitsMax)
  let steps = 0
  for (; level.bits > 0; steps += 1) {
    await clock.advance(60_000)
    assert.ok(level.rest())
  }
  assert.equal(steps, (workBitsMax - 12) / 2 + 1)
  assert.ok(!level.rest())
})
