// Handlers of any shape, whose workers are replaced at any point.

import { test } from 'node:test'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import { Refusal } from '@myelin/node'
import * as fc from 'fast-check'
import { runTrial, trials } from './replay-trial.ts'

test('each run takes the branches that its journal records, and no stored step runs twice', async (t) => {
  const agent = await scene(t).boot('solo')
  agent.jobs.work('leaf', ({ input }) => input && Promise.reject(new Refusal('no')))
  const numRuns = 60
  await fc.assert(
    fc.property(trials, (trial) => runTrial([agent.jobs], trial)),
    { numRuns, endOnFailure: true },
  )
})
