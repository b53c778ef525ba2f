// The order for a new job, from the arguments of `submit` or `child`.

import type { JobOrder } from './backend.ts'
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

/** The queue and the options have been checked. Throws `JOB_INPUT` for the input. */
export function termsOf(queue: string, input: unknown, options: SubmitOptions): Terms {
  return {
    queue,
    input: encodeValue('input', input),
    priority: options.priority ?? 0,
    delayMs: options.delayMs ?? 0,
    attempts: options.attempts ?? attemptsDefault,
    backoffMs: options.backoffMs ?? backoffMsDefault,
    timeLimitMs: options.timeLimitMs,
    lane: laneOf(options.affinity),
    idempotencyKey: options.idempotencyKey,
    trace: options.trace,
  }
}

/** Throws `JOB_INPUT`. */
export function childTermsOf(queue: string, input: unknown, options: ChildOptions = {}): Terms {
  checkQueue(queue)
  checkOptions('job.child', options, childRules)
  return termsOf(queue, input, options)
}
