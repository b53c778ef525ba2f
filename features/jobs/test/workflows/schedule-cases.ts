// Schedules with hashed times, and those that belong to their queue.

import assert from 'node:assert/strict'
import { type Cases, range } from './cases.ts'

export const scheduleCases: Cases = {
  'schedules with "H" spread over the day, and keep their times': async ({ jobs }) => {
    const submit = async (key: number) =>
      (await jobs.submit('q', 0, { cron: 'H H * * THU', idempotencyKey: `${key}` })).status()
    const all = await Promise.all(range(40).map(submit))
    assert.ok(new Set(all.map(({ dueMs }) => dueMs)).size > 30)
    // Agents of every version read the same times from what is stored.
    assert.match(all[0]?.schedule?.cron ?? '', /^\d+ \d+ \* \* THU$/)
    assert.deepEqual(await submit(0), all[0])
  },
}
