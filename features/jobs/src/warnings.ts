// Defaults that differ from those of 0.2.0. A process is told once, when one of them takes effect.

import { warnOnce } from '@myelin/base/options'

export function warnOfExtraStart(): void {
  warnOnce(
    'JOB_EXTRA_START',
    'a job starts more often than its attempts, because lost, closed and failing workers do not count; set jobs.countsEveryStart to count them',
  )
}

export function warnOfSharedCause(): void {
  warnOnce(
    'JOB_CAUSE_SHARED',
    "another agent can read the cause and the stack of a handler's error; set jobs.sharesStacks to false to keep them private",
  )
}
