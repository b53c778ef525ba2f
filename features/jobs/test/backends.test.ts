// The suite of backends, for queues that an agent keeps.

import { scene } from '@myelin/fixtures/jobs/job-scene'
import { backendSuite } from './backend-suite.ts'

backendSuite('one agent', async (t) => {
  const submitter = await scene(t).boot('solo')
  return { submitter, worker: async () => submitter }
})

backendSuite('at the submitter', async (t) => {
  const { boot, guestOf } = scene(t)
  const submitter = await boot('hub')
  return { submitter, worker: () => guestOf(submitter, 'hand') }
})

backendSuite('at a third agent', async (t) => {
  const { boot, guestOf } = scene(t)
  const keeper = await boot('hub')
  const jobs = { at: keeper.id }
  return {
    manager: keeper,
    isOutsider: true,
    submitter: await guestOf(keeper, 'boss', { jobs, roles: ['coordinator'] }),
    worker: () => guestOf(keeper, 'hand', { jobs, roles: ['worker'] }),
  }
})
