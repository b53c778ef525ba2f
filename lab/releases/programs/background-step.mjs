// A handler leaves a step alone that ends before it does.

import { effect, pause, runJob } from './kit.mjs'

await runJob(async (job) => {
  job.step('count', effect('count'))
  return await job.step('work', () => pause(500, 'done'))
})
