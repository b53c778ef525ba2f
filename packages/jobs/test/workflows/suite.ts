// What steps, waits, children, limits and schedules do wherever their queue lives.

import { type TestContext, type TestOptions, test } from 'node:test'
import type { Agents } from './cases.ts'
import { childCases } from './child-cases.ts'
import { queueCases } from './queue-cases.ts'
import { stepCases } from './step-cases.ts'
import { waitCases } from './wait-cases.ts'

export function workflowSuite(
  backend: string,
  cast: (t: TestContext) => Promise<Omit<Agents, 'jobs'>>,
  options: TestOptions,
): void {
  for (const [title, run] of Object.entries({
    ...stepCases,
    ...waitCases,
    ...childCases,
    ...queueCases,
  }))
    test(`${backend}: ${title}`, options, async (t) => {
      const agents = await cast(t)
      await run({ ...agents, jobs: agents.submitter.jobs })
    })
}
