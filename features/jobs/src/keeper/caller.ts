// The rights of an agent that calls a keeper.

import type { AgentId } from '@myelin/identity'
import { jobError, lostLease, unknownJob } from '../errors.ts'
import type { Hold } from '../rpc/records.ts'
import type { JobEntry } from './job-entry.ts'
import type { JobStates } from './job-states.ts'

/** Who asks, and which jobs of a queue it may see and change. */
export interface Caller {
  readonly agent: AgentId
  reach(queue: string): 'all' | 'own' | 'none'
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

export function maySee(
  caller: Caller,
  { queue, submitter }: Pick<JobEntry, 'queue' | 'submitter'>,
): boolean {
  const reach = caller.reach(queue)
  return reach === 'all' || (reach === 'own' && submitter === caller.agent)
}

export function requireRight(
  hasIt: boolean,
  right: 'submit' | 'manage' | 'work',
  queue: string,
): void {
  if (!hasIt)
    throw jobError(
      'JOB_FORBIDDEN',
      `no role of this agent at the keeper allows "myelin-job-${right}" about "job/${queue}"`,
    )
}
