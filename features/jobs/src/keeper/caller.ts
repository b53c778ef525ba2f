// The rights of an agent that calls a keeper.

import type { AgentId } from '@myelin/identity'
import { jobError } from '../errors.ts'
import type { JobEntry } from './job-entry.ts'

/** Who asks, and which jobs of a queue it may see and change. */
export interface Caller {
  readonly agent: AgentId
  reach(queue: string): 'all' | 'own' | 'none'
}

export function maySee(caller: Caller, { queue, submitter }: JobEntry): boolean {
  const reach = caller.reach(queue)
  return reach === 'all' || (reach === 'own' && submitter === caller.agent)
}

export function requireRight(hasIt: boolean, right: 'submit' | 'manage', queue: string): void {
  if (!hasIt)
    throw jobError(
      'JOB_FORBIDDEN',
      `no role of this agent at the keeper allows "myelin-job-${right}" about "job/${queue}"`,
    )
}
