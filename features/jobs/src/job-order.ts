// The order for a new job, from the arguments of `submit` or `child`.

import type { JobOrder, Schedule } from './backend.ts'
import { jobError } from './errors.ts'
import { laneOf } from './job-rules.ts'
import { attemptsDefault, backoffMsDefault } from './limits.ts'
import {
  type ChildOptions,
  checkOptions,
  checkQueue,
  childRules,
  type SubmitOptions,
} from './options.ts'
import { encodeValue } from './values.ts'

type Terms = Omit<JobOrder, 'id' | 'keepMs'>

/** The queue and the options have been checked. Throws `JOB_INPUT` for the input, and for options that do not go together. */
export function termsOf(queue: string, input: unknown, options: SubmitOptions): Terms {
  return {
    queue,
    input: encodeValue('input', input),
    priority: options.priority ?? 0,
    delayMs: options.delayMs ?? 0,
    attempts: options.attempts ?? attemptsDefault,
    isAttemptsSet: options.attempts === attemptsDefault,
    backoffMs: options.backoffMs ?? backoffMsDefault,
    timeLimitMs: options.timeLimitMs,
    lane: laneOf(options.affinity),
    idempotencyKey: options.idempotencyKey,
    labels: Object.keys(options.labels ?? {}).length > 0 ? { ...options.labels } : undefined,
    orderingKey: options.orderingKey,
    schedule: scheduleOf(options),
    trace: options.trace,
  }
}

/** Throws `JOB_INPUT`. */
export function childTermsOf(queue: string, input: unknown, options: ChildOptions = {}): Terms {
  checkQueue(queue)
  checkOptions('job.child', options, childRules)
  return termsOf(queue, input, options)
}

function scheduleOf({
  cron,
  timeZone,
  idempotencyKey,
  delayMs,
  orderingKey,
}: SubmitOptions): Schedule | undefined {
  if (cron === undefined && timeZone === undefined) return undefined
  if (cron === undefined) throw jobError('JOB_INPUT', 'a time zone needs a cron expression')
  if (idempotencyKey === undefined)
    throw jobError(
      'JOB_INPUT',
      'a schedule needs an idempotency key as its name, so that a restart adds no second one',
    )
  if ((delayMs ?? orderingKey) !== undefined)
    throw jobError('JOB_INPUT', 'a schedule can have neither a delay nor an ordering key')
  return { cron, timeZone: timeZone ?? 'UTC' }
}
