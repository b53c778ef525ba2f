// The errors of jobs.

import { type ErrorReason, MyelinError } from '@myelin/base'

export type JobErrorCode =
  /** The job has gone to sleep, so this run of its handler is over. */
  | 'JOB_ASLEEP'
  /** The job was cancelled. */
  | 'JOB_CANCELLED'
  /** The agent or the worker was closed. */
  | 'JOB_CLOSED'
  /** The idempotency key names a job with another input, or the job is in the wrong state. */
  | 'JOB_CONFLICT'
  /** The job has failed for good. The message has its reason. */
  | 'JOB_DEAD'
  /** No role allows this. */
  | 'JOB_FORBIDDEN'
  /** The queue has reached a limit. */
  | 'JOB_FULL'
  /** A name, option or value is malformed or too large. */
  | 'JOB_INPUT'
  /** The attempt has lost its lease, so nothing that it reports counts. */
  | 'JOB_LOST'
  /** The keeper of the queue has broken the protocol, or has a result that no worker has signed. */
  | 'JOB_PROTOCOL'
  /** A later attempt has replaced parts that this reader has read. */
  | 'JOB_REWOUND'
  /** The function of a step has thrown. */
  | 'JOB_STEP'
  /** The store of the queue is damaged, or cannot be written. */
  | 'JOB_STORE'
  /** The attempt has used up its time. */
  | 'JOB_TIME_LIMIT'
  /** The job has not ended while the caller waited. It goes on. */
  | 'JOB_TIMEOUT'
  /** There is no such job, or its time is over. */
  | 'JOB_UNKNOWN'
  /** The keeper of the queue does not answer. */
  | 'JOB_UNREACHABLE'

/** An error of `agent.jobs`, or the reason of a handler's `signal`. */
export class JobError extends MyelinError<JobErrorCode> {}

const passing: ReadonlySet<JobErrorCode> = new Set([
  'JOB_FULL',
  'JOB_LOST',
  'JOB_REWOUND',
  'JOB_STORE',
  'JOB_TIMEOUT',
  'JOB_UNREACHABLE',
])

/** The kind follows from the code. */
export function jobError(
  code: JobErrorCode,
  message: string,
  cause?: unknown,
  why?: ErrorReason,
): JobError {
  const kind = passing.has(code) ? 'recoverable' : code === 'JOB_PROTOCOL' ? 'protocol' : 'usage'
  return new JobError(code, message, { kind, cause, reason: why?.reason, data: why?.data })
}

export function hasCode(error: unknown, ...codes: readonly JobErrorCode[]): error is JobError {
  return error instanceof JobError && codes.includes(error.code)
}

const misfits = new WeakSet<JobError>()

/** Marks the error of a call that does not fit what its job has stored. A worker with other code may not have it. */
export function asMisfit(error: JobError): JobError {
  misfits.add(error)
  return error
}

export function isMisfit(error: unknown): error is JobError {
  return misfits.has(error as JobError)
}

export function unknownJob(id: string): JobError {
  const mend =
    'it may have expired or been deleted, or be kept elsewhere: name that place with "at"'
  return jobError('JOB_UNKNOWN', `there is no job ${id}; ${mend}`)
}

export function cancelledJob(id: string): JobError {
  return jobError('JOB_CANCELLED', `the job ${id} was cancelled`)
}

export function deadJob(id: string, reason: string | undefined): JobError {
  return jobError('JOB_DEAD', `the job ${id} has failed: ${reason}`)
}

export function asleep(id: string, reason?: 'changed_code'): JobError {
  return jobError('JOB_ASLEEP', `the job ${id} has gone to sleep`, undefined, { reason })
}

export function lostLease(id: string): JobError {
  return jobError('JOB_LOST', `the lease of the job ${id} has ended, and another attempt may run`)
}

export function closed(what: string): JobError {
  return jobError('JOB_CLOSED', `the ${what} is closed`)
}

export function rewoundJob(id: string, index: number): JobError {
  const message = `a later attempt of the job ${id} has replaced its parts from number ${index} on; read them again, or pass onRewind`
  return jobError('JOB_REWOUND', message)
}

export function secondGreeting(): JobError {
  return jobError('JOB_PROTOCOL', 'a line serves one worker')
}
