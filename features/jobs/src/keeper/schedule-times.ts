// The times of a schedule, in every backend. Pure.

import { describeError } from '@myelin/base'
import { type CronExpression, CronExpressionParser } from 'cron-parser'
import type { Schedule } from '../backend.ts'
import { jobError } from '../errors.ts'
import { cronBytesMax } from '../limits.ts'
import { ZoneTimes } from './zone-times.ts'

/** How far back a schedule that has missed its time begins to count, and how many times it passes at most. */
const lookBack = { ms: 3 * 3_600_000, times: 8 } as const

/** The first time after this one. Throws `JOB_INPUT` for a schedule that is malformed or has none. */
export function nextTimeMs({ cron, timeZone }: Schedule, afterMs: number): number {
  try {
    const nextMs = nextIn(new ZoneTimes(timeZone), cron, afterMs)
    if (nextMs > afterMs) return nextMs
    throw new Error('it has no later time')
  } catch (cause) {
    const message = `the schedule "${cron}" in ${timeZone} cannot be used: ${describeError(cause)}`
    throw jobError('JOB_INPUT', message, cause)
  }
}

/**
 * Replaces each `H` by values that follow from the id of the schedule. They are stored, so all agents agree
 * on them. A stored `H` follows from its expression alone, and has to keep its times.
 */
export function withHashedTimes(schedule: Schedule, id: string): Schedule {
  const given = schedule.cron.split(/ +/)
  if (!given.some(isHashed)) return schedule
  try {
    const parsed = CronExpressionParser.parse(schedule.cron, { hashSeed: id, tz: 'UTC' })
    const values = parsed.stringify(true).split(' ').slice(-given.length)
    const cron = given.map((field, at) => (isHashed(field) ? values[at] : field)).join(' ')
    return cron.length <= cronBytesMax ? { ...schedule, cron } : schedule
  } catch {
    // `nextTimeMs` says what is wrong with it.
    return schedule
  }
}

function isHashed(field: string): boolean {
  return /(?:^|,)H/.test(field)
}

function nextIn(zone: ZoneTimes, cron: string, afterMs: number): number {
  const parse = (wallMs: number): CronExpression =>
    CronExpressionParser.parse(cron, { currentDate: new Date(wallMs), tz: 'UTC', hashSeed: cron })
  const next = (wallMs: number): number => parse(wallMs).next().getTime()
  const isHourly = parse(afterMs).fields.hour.values.length === 24
  return isHourly ? zone.nextHourlyMs(next, afterMs) : zone.nextMs(next, afterMs)
}

/** It counts from before now, since from within an hour that repeats, a time would come a second time. */
export function followingTimeMs(schedule: Schedule, dueMs: number, nowMs: number): number {
  let nextMs = Math.max(dueMs, nowMs - lookBack.ms)
  for (let count = 0; count < lookBack.times; count += 1) {
    nextMs = nextTimeMs(schedule, nextMs)
    if (nextMs > nowMs) return nextMs
  }
  return nextTimeMs(schedule, nowMs)
}
