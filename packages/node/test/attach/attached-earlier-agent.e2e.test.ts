// This file has a process of its own, in which `job-work` has the parameters of an earlier build.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { builtInFeatures } from '../../src/features/feature-list.ts'
import { openAttachedWorld } from './attached-world.ts'

const control = await builtInFeatures.find(({ name }) => name === 'jobs')?.control?.()
Reflect.deleteProperty(Object(control?.schemas)['job-work'], 'replays')

test('a worker runs plain jobs at an earlier agent, and a step says that it needs an upgrade', async () => {
  await using world = await openAttachedWorld()
  const { jobs } = world.agent
  await jobs.work('q', (job) => (job.input ? job.step('one', () => 1) : 'plain')).ready
  assert.equal(await (await jobs.submit('q', false)).result(), 'plain')
  await assert.rejects((await jobs.submit('q', true)).result(), /needs a newer agent; upgrade it/)
})
