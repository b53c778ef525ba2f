// Defaults that differ from those of an earlier release. A process is warned once, when one of them takes effect.

import { warnOnce } from '@myelin/base/options'
import { keptCallsMin } from './limits.ts'

/** What the option `legacySteps` turns off. */
const stepChanges = {
  JOB_STEP_REPEATED:
    'a step that has failed is tried up to five times before its handler gets the error; give the step or the job the option attempts',
  JOB_CAUSE_COPIED:
    'the cause of a failed step is a stored copy, which lacks the class or a field of the error; test cause.classNames and plain fields',
  JOB_STEP_UNSTORABLE:
    'a value that cannot be stored has failed only its step, so the handler can catch that and continue',
  JOB_RETRY_CAUGHT:
    'a step has caught the rejection of retryAfter and continued, but it will run again; rethrow errors with the code JOB_ASLEEP',
  JOB_STEP_OVERTAKEN:
    'a wait has ended while a step was running, and the handler has continued before the end of that step',
} as const

export type StepChange = keyof typeof stepChanges

export function warnOfStepChange(code: StepChange): void {
  const choice =
    'Set legacySteps of the worker to true for the earlier rules, or to false for these'
  warnOnce(code, `${stepChanges[code]}. ${choice}`)
}

export function warnOfKeptRun(): void {
  warnOnce(
    'JOB_RUN_KEPT',
    `a run with ${keptCallsMin} or more steps and waits was kept in memory, so its handler has not begun again after a sleep; set keepRunsMs of the worker to 0 to prevent that, or to a time to accept it`,
  )
}

export function warnOfUnawaitedCall(): void {
  warnOnce(
    'JOB_NOT_AWAITED',
    'a handler has ended before one of its steps or waits had succeeded, and that call is dropped; await each of them',
  )
}

const changedCodeAdvice = {
  continues:
    'give changed workflows a new version, or set onChangedCode of the worker to "wait"; if the code is unchanged, move what it awaits outside of steps into a step',
  waits: 'deploy code that fits, or answer the question of the job',
} as const

export function changedCodeText(
  queue: string,
  reason: string,
  job: keyof typeof changedCodeAdvice,
): string {
  return `the code of "${queue}" does not fit a job, which ${job}: ${reason}; ${changedCodeAdvice[job]}`
}

export function warnOfChangedCode(text: string): void {
  warnOnce('JOB_CODE_CHANGED', text)
}
