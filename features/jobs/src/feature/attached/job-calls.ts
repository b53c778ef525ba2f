// Single calls about jobs, with the errors that `agent.jobs` has in the agent's own process.

import { AsyncLocalStorage } from 'node:async_hooks'
import { MyelinError } from '@myelin/base'
import type { ProgramDoor } from '@myelin/feature'
import type { JobStatus } from '../../backend.ts'
import { closed, type JobErrorCode, jobError } from '../../errors.ts'
import type { WaitOptions } from '../../options.ts'
import type { JobMethods } from '../protocol.ts'

/** The id of the job whose handler is running, so that the agent can tell when a queue waits for itself. */
export const currentJob = new AsyncLocalStorage<string | undefined>()

/** It is sent at most once. */
export async function callJobs<Method extends keyof JobMethods>(
  door: ProgramDoor<JobMethods>,
  method: Method,
  { signal, ...params }: JobMethods[Method]['params'] & Pick<WaitOptions, 'signal'>,
): Promise<JobMethods[Method]['result']> {
  const calling = door
    .reach(signal)
    .then((methods) => methods.call(method, params as JobMethods[Method]['params'], signal))
  try {
    // The wait for a result changes nothing, so `close` ends it at once.
    return await (method === 'job-result' ? calling : door.hold(calling))
  } catch (error) {
    throw asJobError(door, error)
  }
}

/** An agent that ends or is away is `JOB_UNREACHABLE`. */
export function asJobError(door: ProgramDoor<JobMethods>, error: unknown): unknown {
  if (!(error instanceof MyelinError)) return error
  const { code, message } = error
  const isClosing = code === 'NODE_FEATURE' && error.reason === 'closed'
  if (!isClosing && !/_CLOSED$|^NODE_DAEMON_ABSENT$/.test(code))
    return code.startsWith('JOB_')
      ? jobError(code as JobErrorCode, message, undefined, error)
      : error
  return door.closeSignal.aborted ? closed('agent') : jobError('JOB_UNREACHABLE', message, error)
}

type OptionalField = {
  [Name in keyof JobStatus]-?: undefined extends JobStatus[Name] ? Name : never
}[keyof JobStatus]

const unsetFields: Readonly<Record<OptionalField, undefined>> = {
  worker: undefined,
  sleep: undefined,
  parent: undefined,
  schedule: undefined,
  error: undefined,
  stack: undefined,
  startedMs: undefined,
  dueMs: undefined,
  endedMs: undefined,
  expiresMs: undefined,
  trace: undefined,
  idempotencyKey: undefined,
  labels: undefined,
  version: undefined,
}

/** The door leaves out the fields that are undefined. */
export function withAllFields(status: JobStatus): JobStatus {
  return { ...unsetFields, ...status }
}
