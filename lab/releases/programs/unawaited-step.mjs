// A handler forgets to await its only step.

import { effect, runJob } from './kit.mjs'

await runJob(async (job) => {
  job.step('send', effect('send'))
  return 'sent'
})
