// This file has a process of its own, in which `job-work` has the parameters of an earlier build.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { builtInFeatures } from '../../src/features/feature-list.ts'
import { openAttachedWorld } from './attached-world.ts'

const control = await builtInFeatures.find(({ name }) => name === 'jobs')?.control?.()
Reflect.deleteProperty(Object(control?.schemas)['job-work'], 'replays')

test('a worker says that an earlier agent needs an upgrade, and takes no job', async () => {
  await using world = await openAttachedWorld()
  const job = await world.agent.jobs.submit('q')
  await assert.rejects(world.agent.jobs.work('q', () => 1).ready, /too old .* upgrade it/)
  const { state, attempt } = await job.status()
  assert.deepEqual([state, attempt], ['waiting', 0])
})
