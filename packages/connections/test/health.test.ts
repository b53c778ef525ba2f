import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Session } from '@myelin/session'
import { Health } from '../../connections/src/health.ts'
import { healthMissesMax } from '../../connections/src/limits.ts'

/** Its pings get no answer. */
function receiving(isPadded: boolean) {
  const stats = { bytesSent: 0, bytesReceived: 0, queuedBytes: 0 }
  const session = {
    isPadded,
    stats,
    deliveredBytes: 0,
    pings: 0,
    ping() {
      session.pings += 1
      return new Promise(() => {})
    },
  }
  const health = new Health()
  const check = (bytes: number, roundTripMsMax?: number) => {
    stats.bytesReceived += bytes
    return health.check(session as unknown as Session, { roundTripMsMax })
  }
  return { session, check }
}

test('a padded session gets no ping during a transfer, unless its round trip has a limit', () => {
  for (const [isPadded, roundTripMsMax, pings] of [
    [true, undefined, 0],
    [true, 5000, 4],
    [false, undefined, 4],
  ] as const) {
    const { session, check } = receiving(isPadded)
    for (let i = 0; i < 4; i += 1) assert.equal(check(100_000, roundTripMsMax), undefined)
    assert.equal(session.pings, pings)
  }
})

test('a padded session that stops in a transfer becomes unresponsive', () => {
  const { check } = receiving(true)
  check(100_000)
  for (let i = 0; i < healthMissesMax; i += 1) assert.equal(check(0), undefined)
  assert.equal(check(0), 'unresponsive')
})
