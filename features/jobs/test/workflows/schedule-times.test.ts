// The times of schedules, without a store.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nextTimeMs } from '../../src/keeper/schedule-times.ts'

/** The next three times, in UTC. */
function times(cron: string, timeZone: string, after: string): string[] {
  let atMs = Date.parse(`2027-${after}Z`)
  return [1, 2, 3].map(() => {
    atMs = nextTimeMs({ cron, timeZone }, atMs)
    return new Date(atMs).toISOString().slice(5, 16)
  })
}

// Lord Howe has 01:30 to 02:00 twice on 4 April 2027, and skips 02:00 to 02:30 on 3 October.
for (const [cron, after, ...expected] of [
  ['0 8 * * *', '04-02T00:00', '04-02T21:00', '04-03T21:30', '04-04T21:30'],
  ['45 1,8 * * *', '04-03T00:00', '04-03T14:45', '04-03T22:15', '04-04T15:15'],
  ['15 2 * * *', '10-01T00:00', '10-01T15:45', '10-02T15:45', '10-03T15:15'],
  ['*/20 * * * *', '04-03T14:30', '04-03T14:40', '04-03T15:10', '04-03T15:30'],
] as const)
  test(`"${cron}" goes on when summer time moves the clocks by half an hour`, () => {
    assert.deepEqual(times(cron, 'Australia/Lord_Howe', after), expected)
  })

test('no day is skipped where the clocks move at an unusual time', () => {
  assert.equal(times('0 23 * * *', 'America/Nuuk', '03-27T12:00')[0], '03-28T01:00')
  assert.equal(times('50 2 * * *', 'Pacific/Chatham', '09-25T00:00')[0], '09-25T14:05')
})
