// The form of the tests of steps and waits, which each backend runs.

import type { Job, NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

export interface Agents {
  /** Those of the submitter. */
  readonly jobs: NodeAgent['jobs']
  readonly submitter: NodeAgent
  /** A worker that may start children. */
  readonly hand: NodeAgent
  /** An agent that may manage the queues. */
  readonly manager: NodeAgent
  worker(roles?: string[]): Promise<NodeAgent>
}

export type Cases = Readonly<Record<string, (agents: Agents) => Promise<void>>>

export const quickly = { backoffMs: 0 }
export const range = (length: number): number[] => Array.from({ length }, (_, at) => at)

export async function asleep(job: Job): Promise<void> {
  await eventually(async () => (await job.status()).sleep, { what: 'the sleep' })
}

export async function hasSteps(job: Job, count: number): Promise<void> {
  await eventually(async () => (await job.status()).steps === count, { what: `${count} steps` })
}
