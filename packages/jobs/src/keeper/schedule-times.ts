// The times of a schedule, in every backend. Pure.

import { describeError } from '@myelin/base'
import { CronExpressionParser } from 'cron-parser'
import type { Schedule } from '../backend.ts'
import { jobError } from '../errors.ts'

/** The first time after this one. Throws `JOB_INPUT` for a schedule that is malformed or has none. */
export function nextTimeMs({ cron, timeZone }: Schedule, afterMs: number): number {
  try {
    // The library would also take "local", which differs between agents.
    const tz = new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone
    const options = { currentDate: new Date(afterMs), tz, hashSeed: cron }
    const nextMs = CronExpressionParser.parse(cron, options).next().getTime()
    if (nextMs > afterMs) return nextMs
    throw new Error('it has no later time')
  } catch (cause) {
    const message = `the schedule "${cron}" in ${timeZone} cannot be used: ${describeError(cause)}`
    throw jobError('JOB_INPUT', message, cause)
  }
}

/** It counts from the time that was due, since from a later one, an hour that repeats would have it again. */
export function followingTimeMs(schedule: Schedule, dueMs: number, nowMs: number): number {
  const nextMs = nextTimeMs(schedule, dueMs)
  return nextMs > nowMs ? nextMs : nextTimeMs(schedule, nowMs)
}
