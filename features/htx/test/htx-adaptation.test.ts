// The times and tolerances of HTX 1.1 §5.1, §5.5 and §5.6.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { deviationOf, drawPriority, Fallback, PingSchedule, type SiteProfile } from '@myelin/htx'
import { SeededRandom, VirtualClock, verifies } from '@myelin/testkit'

verifies('R294')

/** The values stay within the bounds, and come close to both. */
function assertSpan(values: readonly number[], least: number, most: number): void {
  const [low, high, near] = [Math.min(...values), Math.max(...values), (most - least) / 20]
  assert.ok(
    low >= least && low < least + near && high <= most && high > most - near,
    `${low} to ${high}`,
  )
}

test('pings come every 10 to 60 seconds, with a tenth of jitter and without a period', async () => {
  const [clock, times] = [new VirtualClock(), [] as number[]]
  const schedule = new PingSchedule({
    clock,
    random: new SeededRandom(1),
    ping: () => void times.push(clock.monotonicMs()),
  })
  await clock.advance(12 * 3_600_000)
  const gaps = times.slice(1).map((atMs, i) => atMs - (times[i] as number))
  assertSpan(gaps, 9_000, 66_000)
  assert.ok(new Set(gaps).size > 0.95 * gaps.length)
  schedule[Symbol.dispose]()
  await clock.advance(3_600_000)
  assert.equal(times.length, gaps.length + 1)
})

test('between 0.5 and 3 percent of connections change a priority', () => {
  const random = new SeededRandom(1)
  const count = Array.from({ length: 10_000 }, () => drawPriority(random)).filter(Boolean).length
  assert.ok(count >= 50 && count <= 300, `${count}`)
})

test('a retry over TCP waits, and has two covers to different sites around it', async () => {
  const clock = new VirtualClock()
  const fallback = new Fallback<string>(clock, new SeededRandom(1))
  const plans = []
  for (let i = 0; i < 300; i += 1) {
    plans.push(fallback.plan(['a', 'b', 'c']))
    await clock.advance(60_000)
  }
  assertSpan(
    plans.map(({ retryMs }) => retryMs),
    200,
    1_200,
  )
  assertSpan(
    plans.map(({ startMs }) => startMs),
    100,
    700,
  )
  assertSpan(
    plans.flatMap(({ covers, retryMs }) => covers.map(({ afterMs }) => afterMs - retryMs)),
    0,
    1_000,
  )
  assertSpan(
    plans.flatMap(({ covers }) => covers.map(({ lifeMs }) => lifeMs)),
    3_000,
    15_000,
  )
  for (const { covers } of plans) assert.equal(new Set(covers.map(({ site }) => site)).size, 2)
})

test('at most two retries in a minute have covers', async () => {
  const clock = new VirtualClock()
  const fallback = new Fallback<string>(clock, new SeededRandom(1))
  const counts = []
  for (const ms of [10_000, 49_999, 1, 0, 0]) {
    counts.push(fallback.plan(['a', 'b']).covers.length)
    await clock.advance(ms)
  }
  assert.deepEqual(counts, [2, 2, 0, 2, 0])
})

test('sizes of a site may differ by 15 percent, and nothing else may', () => {
  const site = (...settings: [number, number][]): SiteProfile => ({ protocol: 'h2', settings })
  const measured = site([3, 100], [8, 1])
  for (const streams of [85, 115])
    assert.equal(deviationOf(site([3, streams], [8, 1]), measured), undefined)
  for (const found of [
    site([3, 84], [8, 1]),
    site([3, 116], [8, 1]),
    site([3, 100], [8, 0]),
    site([8, 1], [3, 100]),
    site([3, 100]),
  ])
    assert.equal(deviationOf(found, measured), 'site_settings')
  assert.equal(deviationOf({ ...measured, protocol: 'http/1.1' }, measured), 'site_protocol')
})
