// A handler crashes between two steps.

import { effect, runJob } from './kit.mjs'

await runJob(async (job) => {
  await job.step('draft', effect('draft'))
  if (job.attempt === 1) throw new Error('a crash')
  return await job.step('send', effect('send', 'sent'))
})
