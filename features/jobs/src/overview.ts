// What health, the gauges and the dashboard show of the queues in one store.

import type { JobState, JobStatus, QueueStatus } from './backend.ts'

/** A store leaves out the counts that would be costly for it. */
export interface QueueLoad
  extends Omit<QueueStatus, JobState>,
    Readonly<Partial<Record<JobState, number>>> {
  readonly waiting: number
  readonly running: number
  /** How long ago the oldest waiting job was submitted; 0 if none waits. */
  readonly oldestAgeMs: number
}

export interface Overview {
  /** Names a broker. The agent's own store has none. */
  readonly title?: string
  readonly queues: readonly QueueLoad[]
  /** The newest jobs, of all or of one queue and state. */
  latest(limit: number, among?: Pick<JobStatus, 'queue' | 'state'>): Promise<readonly JobStatus[]>
}
