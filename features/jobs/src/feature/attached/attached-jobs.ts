// `agent.jobs` over the methods of the door. The agent keeps the queues and leases, and signs and checks results.

import type { ProgramDoor } from '@myelin/feature'
import { attachedMembers, type MemberNames } from '@myelin/feature/methods'
import { jobError } from '../../errors.ts'
import type { JobHandler } from '../../handler.ts'
import type { JobHandle } from '../../job.ts'
import {
  callRules,
  checkOptions,
  deleteRules,
  type PlaceOptions,
  type SubmitOptions,
  submitRules,
  type WaitOptions,
  type WorkOptions,
} from '../../options.ts'
import { encodeValue } from '../../values.ts'
import type { Jobs } from '../agent-jobs.ts'
import { checkWork, type JobWorker, jobWorker } from '../job-worker.ts'
import { type JobMethods, jobMethods } from '../protocol.ts'
import { AttachedJob } from './attached-job.ts'
import { AttachedWorker } from './attached-worker.ts'
import { callJobs, withAllFields } from './job-calls.ts'

type Handle<Result, Part> = Promise<JobHandle<Result, Part>>

export interface AttachedJobs extends Pick<Jobs, 'delete' | MemberNames<typeof jobMethods>> {
  /** Starts a worker, which comes back after a restart of the agent. */
  work<Input = unknown, Saved = unknown>(
    queue: string,
    handler: JobHandler<Input, Saved>,
    options?: WorkOptions,
  ): JobWorker
  /** Adds a job to a queue. After `JOB_UNREACHABLE`, repeat it only with an `idempotencyKey`. */
  submit<Result = unknown, Part = unknown>(
    queue: string,
    input?: unknown,
    options?: SubmitOptions,
  ): Handle<Result, Part>
  /** Returns the handle of a job that was submitted earlier. */
  get<Result = unknown, Part = unknown>(
    id: string,
    options?: PlaceOptions & WaitOptions,
  ): Handle<Result, Part>
}

export function attachedJobs(door: ProgramDoor<JobMethods>): AttachedJobs {
  const members = attachedMembers<Jobs, typeof jobMethods>(jobMethods, {
    owner: 'jobs',
    checkOptions,
    refusal: (message) => jobError('JOB_INPUT', message),
    call: (method, params) => callJobs(door, method, params),
  })
  return {
    ...members,
    list: async (options) => (await members.list(options)).map(withAllFields),
    submit: async (queue, value, options = {}) => {
      checkOptions('jobs.submit', options, submitRules)
      const input = encodeValue('input', value)
      const { id } = await callJobs(door, 'job-submit', { ...options, queue, input, isExact: true })
      return new AttachedJob(door, { id, queue, at: options.at })
    },
    get: async (id, options = {}) => {
      checkOptions('jobs.get', options, callRules)
      const { queue } = await callJobs(door, 'job-status', { ...options, id })
      return new AttachedJob(door, { id, queue, at: options.at })
    },
    work: (queue, given, options = {}) => {
      const terms = { queue, handler: given as JobHandler, options }
      checkWork(terms)
      const worker = new AttachedWorker(door, terms)
      return jobWorker(worker.ready, (drainMs) => worker.close(drainMs))
    },
    delete: async (options) => {
      checkOptions('jobs.delete', options, deleteRules)
      return (await callJobs(door, 'job-delete', { ...options })).deleted
    },
  }
}
