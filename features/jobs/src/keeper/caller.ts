// The rights of an agent that calls a keeper.

import { withoutCauses } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { JobStatus } from '../backend.ts'
import { type JobError, jobError, lostLease, unknownJob } from '../errors.ts'
import type { Hold } from '../rpc/records.ts'
import type { JobEntry } from './job-entry.ts'
import type { JobStates } from './job-states.ts'

/** Who asks, and which jobs of a queue it may see and change. With `answers` it sees all, and changes its own. */
export interface Caller {
  readonly agent: AgentId
  reach(queue: string): 'all' | 'answers' | 'own' | 'none'
  /** Whether it gets the causes and stacks of errors. By default it does. */
  seesCauses?(queue: string): boolean
}

/** A worker speaks only about the queue for which its right was checked. */
export interface Reporter {
  readonly agent: AgentId
  readonly queue: string
  /** That of its workflow. */
  readonly version?: number
}

/** A job that the caller may not see is unknown to it. */
export function findFor(states: JobStates, caller: Caller, id: string): JobEntry {
  const entry = states.find(id)
  if (entry === undefined || !maySee(caller, entry)) throw unknownJob(id)
  return entry
}

export function heldBy(states: JobStates, { agent, queue }: Reporter, hold: Hold): JobEntry {
  const entry = states.held(hold, agent)
  if (entry.queue !== queue) throw lostLease(hold.id)
  return entry
}

type Owned = Pick<JobEntry, 'queue' | 'submitter'>

export function maySee(caller: Caller, job: Owned): boolean {
  return caller.reach(job.queue) === 'answers' || mayChange(caller, job)
}

export function mayChange(caller: Caller, { queue, submitter }: Owned): boolean {
  const reach = caller.reach(queue)
  return reach === 'all' || (reach !== 'none' && submitter === caller.agent)
}

export function hidesCauses(caller: Caller, { queue }: Pick<JobEntry, 'queue'>): boolean {
  return caller.seesCauses?.(queue) === false
}

export function statusFor(caller: Caller, job: JobStatus): JobStatus {
  if (job.error === undefined || !hidesCauses(caller, job)) return job
  return { ...job, error: withoutCauses(job.error), stack: undefined }
}

/** The least built-in role for each right. */
const roleFor = { submit: 'peer', work: 'worker', manage: 'member' } as const

export interface Right {
  readonly agent: AgentId
  readonly right: keyof typeof roleFor
  /** Undefined if the agent has the right for no queue. */
  readonly queue?: string
}

export function requireRight(hasIt: boolean, right: Right): void {
  if (!hasIt) throw missingRight(right)
}

export function requireManager({ agent, reach }: Caller, queue: string): void {
  requireRight(reach(queue) === 'all', { agent, right: 'manage', queue })
}

export function missingRight({ agent, right, queue }: Right): JobError {
  const about = queue === undefined ? '' : ` about "job/${queue}"`
  const hint = `to grant it, run there: myelin trust add ${agent} --add-role ${roleFor[right]}`
  const message = `no role of this agent at the keeper allows "myelin-job-${right}"${about}; ${hint}`
  return jobError('JOB_FORBIDDEN', message)
}
