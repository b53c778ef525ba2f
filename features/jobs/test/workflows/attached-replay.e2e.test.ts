// Handlers of any shape, whose jobs move between attached and own workers at any point.

import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import { attachAgent, Refusal } from '@myelin/node'
import * as fc from 'fast-check'
import { runTrial, trials } from './replay-trial.ts'

test('both kinds of worker take the branches that the journal records', {
  tags: ['slow'],
}, async (t) => {
  const { bootAtHome, folder } = scene(t)
  const agent = await bootAtHome('solo', { control: true })
  await using program = await attachAgent({ home: join(folder, 'solo'), logger: silentLogger })
  program.jobs.work('leaf', ({ input }) => input && Promise.reject(new Refusal('no')))
  await fc.assert(
    fc.property(trials, (trial) => runTrial([program.jobs, agent.jobs], trial)),
    { numRuns: 100, endOnFailure: true },
  )
})
