// The arguments of `jobs.work`, checked.

import type { Contract } from '@myelin/base/contracts'
import { jobError } from './errors.ts'
import type { JobHandler } from './handler.ts'
import { checkOptions, checkQueue, type WorkOptions, workRules } from './options.ts'

export interface WorkTerms {
  readonly queue: string
  readonly handler: JobHandler
  readonly options: WorkOptions
  readonly contract?: Contract | undefined
}

/** Throws `JOB_INPUT`. */
export function workTerms(
  given: string | Contract,
  handler: unknown,
  options: WorkOptions,
): WorkTerms {
  const contract = typeof given === 'object' ? given : undefined
  const queue = contract?.name ?? (given as string)
  checkQueue(queue)
  checkOptions('jobs.work', options, workRules)
  if (typeof handler !== 'function') throw jobError('JOB_INPUT', 'the handler must be a function')
  return { queue, contract, handler: handler as JobHandler, options }
}
