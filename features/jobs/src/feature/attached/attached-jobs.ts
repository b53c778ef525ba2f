// `agent.jobs` over the methods of the door. The agent keeps the queues and leases, and signs and checks results.

import type { CallerInput, CallerOutput, Contract } from '@myelin/base/contracts'
import { programTracer } from '@myelin/base/tracing'
import type { ProgramDoor } from '@myelin/feature'
import { attachedMembers, type MemberNames } from '@myelin/feature/methods'
import { jobError } from '../../errors.ts'
import type { ContractHandler, JobHandler } from '../../handler.ts'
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
import { declaredBy, type Queue, queueParts } from '../../queue-contracts.ts'
import { inSendSpan } from '../../spans.ts'
import { encodeValue } from '../../values.ts'
import { workTerms } from '../../work-terms.ts'
import type { Jobs } from '../agent-jobs.ts'
import { type JobWorker, jobWorker } from '../job-worker.ts'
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
  /** Does the same for the queue of a contract. */
  work<Of extends Contract, Saved = unknown>(
    contract: Of,
    handler: ContractHandler<Of, Saved>,
    options?: WorkOptions,
  ): JobWorker
  /** Adds a job to a queue. After `JOB_UNREACHABLE`, repeat it only with an `idempotencyKey`. */
  submit<Result = unknown, Part = unknown>(
    queue: string,
    input?: unknown,
    options?: SubmitOptions,
  ): Handle<Result, Part>
  /** Does the same for the queue of a contract. */
  submit<Of extends Contract, Part = unknown>(
    contract: Of,
    input: CallerInput<Of>,
    options?: SubmitOptions,
  ): Handle<CallerOutput<Of>, Part>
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
    submit: async (given: Queue, value?: unknown, options: SubmitOptions = {}) => {
      const { queue, contract } = queueParts(given)
      checkOptions('jobs.submit', options, submitRules)
      let input = encodeValue('input', value)
      if (contract !== undefined) input = await declaredBy(contract, ['input', input])
      const { id } = await inSendSpan(programTracer, { queue, parent: options.trace }, (trace) =>
        callJobs(door, 'job-submit', { ...options, queue, input, trace, isExact: true }),
      )
      return new AttachedJob(door, { id, queue, at: options.at, contract })
    },
    get: async (id, options = {}) => {
      checkOptions('jobs.get', options, callRules)
      const { queue } = await callJobs(door, 'job-status', { ...options, id })
      return new AttachedJob(door, { id, queue, at: options.at })
    },
    work: (queue: Queue, handler: unknown, options: WorkOptions = {}) => {
      const worker = new AttachedWorker(door, workTerms(queue, handler, options))
      return jobWorker(worker.ready, (drainMs) => worker.close(drainMs))
    },
    delete: async (options) => {
      checkOptions('jobs.delete', options, deleteRules)
      return (await callJobs(door, 'job-delete', { ...options })).deleted
    },
  }
}
