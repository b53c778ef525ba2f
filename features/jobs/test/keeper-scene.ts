// A keeper on virtual time with a file of its own, and what its callers and workers give it.

import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { emptyBytes, silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import { AgentKeys } from '@myelin/identity'
import { VirtualClock } from '@myelin/testkit'
import type { Assignment, JobOrder } from '../src/backend.ts'
import { newJobId } from '../src/job-rules.ts'
import type { Caller } from '../src/keeper/caller.ts'
import type { WorkerLink } from '../src/keeper/dispatcher.ts'
import { Keeper } from '../src/keeper/keeper.ts'

export const [self, worker] = [
  AgentKeys.generate(systemRandom).agent,
  AgentKeys.generate(systemRandom).agent,
]
export const caller: Caller = { agent: self, reach: () => 'all' }

export function order(terms: Partial<JobOrder> = {}): JobOrder {
  return {
    id: newJobId(0, systemRandom),
    queue: 'work',
    input: emptyBytes,
    priority: 0,
    delayMs: 0,
    attempts: 1,
    backoffMs: 0,
    timeLimitMs: undefined,
    keepMs: 3_600_000,
    lane: 0,
    idempotencyKey: undefined,
    trace: undefined,
    ...terms,
  }
}

export function linkOf(give: (assignment: Assignment) => void = () => {}): WorkerLink {
  return {
    agent: worker,
    queue: 'work',
    concurrency: 1,
    number: 0,
    version: 1,
    mayWork: () => true,
    give: (assignment) => void give(assignment),
    revoke: () => {},
    more: () => {},
  }
}

export function keepers(t: TestContext, bytesMax = 2 ** 30) {
  const clock = new VirtualClock()
  const opened: Keeper[] = []
  t.after(() => Promise.all(opened.map((keeper) => keeper.close())))
  const file = join(scene(t).folder, 'jobs.sqlite')
  const open = ({ hasHome = true } = {}) => {
    const path = hasHome ? file : undefined
    const parts = { self, path, bytesMax, clock, random: systemRandom, logger: silentLogger }
    opened.push(
      new Keeper({
        ...parts,
        credentialsOf: () => ({}),
        isRemoved: () => false,
        maySubmit: () => true,
        mayManage: () => true,
        waits: () => {},
      }),
    )
    return opened.at(-1) as Keeper
  }
  return { clock, open }
}
