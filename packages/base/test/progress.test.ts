import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withDeadline } from '@myelin/base'
import { VirtualClock } from '@myelin/testkit'

/** Resolves to the second at which a limit of 10 s passes, or to undefined after five minutes. */
async function endOf(bytesAt: (second: number) => number) {
  const clock = new VirtualClock(0)
  const second = () => clock.monotonicMs() / 1000
  const limit = { clock, timeoutMs: 10_000, progress: () => bytesAt(second()), what: 'it' }
  const ended = withDeadline(new Promise(() => {}), limit).catch(second)
  return await Promise.race([ended, clock.advance(300_000)])
}

test('a deadline with progress counts from the last bytes, and saves up no time', async () => {
  assert.equal(await endOf(() => 0), 10)
  assert.equal(await endOf((second) => Math.min(second, 100) * 1e6), 110)
})

test('the minimum rate keeps it open, and half of that rate doubles it', async () => {
  assert.equal(await endOf((second) => second * 1000), undefined)
  assert.ok(Math.abs(Number(await endOf((second) => second * 500)) - 20) <= 1)
})

test('a count that starts over goes on counting', async () => {
  assert.equal(await endOf((second) => (second % 30) * 5000), undefined)
})
