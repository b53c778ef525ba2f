// What a job that has not ended waits for, in words. Pure.

import type { JobStatus } from './backend.ts'

export function describeWait({
  state,
  queue,
  workers,
  attempt,
  error,
  isPaused,
  sleep,
  dueMs,
  isBlocked,
  schedule,
  version,
}: JobStatus): string {
  if (schedule !== undefined && dueMs !== undefined)
    return `it is the schedule "${schedule.cron}" in ${schedule.timeZone}, next at ${new Date(dueMs).toISOString()}`
  if (isBlocked) return 'it waits for an earlier job with its ordering key'
  if (sleep !== undefined) {
    const ends = sleep.messages.map((type) => `a message "${type}"`)
    if (sleep.children > 0) ends.push('the end of a child')
    if (dueMs !== undefined) ends.push(new Date(dueMs).toISOString())
    return `it sleeps until ${ends.join(' or ')}${error === undefined ? '' : `; ${error}`}`
  }
  if (state === 'running') return `attempt ${attempt} is running`
  if (state === 'delayed')
    return error === undefined ? 'it is delayed' : `it waits for its next attempt, after: ${error}`
  if (state !== 'waiting') return `it is ${state}`
  if (isPaused) return `the queue "${queue}" is paused`
  if (workers > 0) return 'it waits for its turn'
  return `no worker serves the queue "${queue}"${version === undefined ? '' : ` in version ${version}`}`
}
