// What steps, waits, children, limits and schedules do wherever their queue lives.

import { type TestContext, type TestOptions, test } from 'node:test'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import { answerCases } from './answer-cases.ts'
import { attemptCases } from './attempt-cases.ts'
import type { Agents, Cases } from './cases.ts'
import { childCases } from './child-cases.ts'
import { cleanUpCases } from './clean-up-cases.ts'
import { deployCases } from './deploy-cases.ts'
import { liveCases } from './live-cases.ts'
import { nameCases } from './name-cases.ts'
import { outsideCases } from './outside-cases.ts'
import { queueCases } from './queue-cases.ts'
import { scheduleCases } from './schedule-cases.ts'
import { stepCases } from './step-cases.ts'
import { treeCases } from './tree-cases.ts'
import { waitCases } from './wait-cases.ts'

export function workflowSuite(
  backend: string,
  cast: (t: TestContext) => Promise<Omit<Agents, 'jobs'>>,
  options: TestOptions,
  cases: Cases = {
    ...stepCases,
    ...waitCases,
    ...childCases,
    ...queueCases,
    ...scheduleCases,
    ...attemptCases,
    ...cleanUpCases,
    ...answerCases,
    ...liveCases,
    ...deployCases,
    ...outsideCases,
    ...nameCases,
    ...treeCases,
  },
): void {
  for (const [title, run] of Object.entries(cases))
    test(`${backend}: ${title}`, options, async (t) => {
      const agents = await cast(t)
      await run({ ...agents, jobs: agents.submitter.jobs })
    })
}

export async function keeperCast(t: TestContext) {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub')
  const jobs = { at: keeper.id }
  return {
    manager: keeper,
    worker: (roles = ['worker']) => guestOf(keeper, 'hand', { jobs, roles }),
    submitter: await guestOf(keeper, 'boss', { jobs, roles: ['coordinator'] }),
    hand: await guestOf(keeper, 'hand', { jobs, roles: ['worker', 'coordinator'] }),
  }
}
