// Which job an idempotency key names at a keeper. The agents that may manage a queue share their keys, and each
// other agent has its own. Earlier versions have stored, and still send, an id with the submitter in it for all.

import type { AgentId } from '@myelin/identity'
import type { JobOrder } from '../backend.ts'
import { keyedJobId, queueScheduleId, sharedJobId } from '../job-rules.ts'
import type { Caller } from './caller.ts'
import type { JobStates } from './job-states.ts'

export interface KeyRights {
  mayManage(agent: AgentId, queue: string): boolean
}

export class JobKeys {
  readonly #rights: KeyRights
  /** Those that may have a job under a key of their own. They are read at the first need. */
  #submitters: Set<AgentId> | undefined

  constructor(rights: KeyRights) {
    this.#rights = rights
  }

  /** The id of the job that has the key for this caller. */
  find(
    states: JobStates,
    { agent, reach }: Caller,
    queue: string,
    key: string,
  ): string | undefined {
    const own = keyedJobId(agent, queue, key)
    if (states.find(own) !== undefined) return own
    const isManager = reach(queue) === 'all'
    for (const id of [sharedJobId(queue, key), queueScheduleId(queue, key)]) {
      const job = states.find(id)
      if (job !== undefined && (isManager || job.submitter === agent)) return id
    }
    if (!isManager) return undefined
    this.#submitters ??= new Set(states.rows.keyedSubmitters())
    for (const other of this.#submitters) {
      if (other === agent || !this.#rights.mayManage(other, queue)) continue
      const id = keyedJobId(other, queue, key)
      if (states.find(id) !== undefined) return id
    }
    return undefined
  }

  /** The id of a new job with the key. */
  newId({ reach }: Caller, { id, queue, schedule }: JobOrder, key: string): string {
    if (reach(queue) !== 'all') return id
    return schedule === undefined ? sharedJobId(queue, key) : queueScheduleId(queue, key)
  }

  added(submitter: AgentId): void {
    this.#submitters?.add(submitter)
  }
}
