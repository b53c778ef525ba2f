// A short handler counts how often its first line and its finally block run.

import { effect, log, runJob } from './kit.mjs'

await runJob(async (job) => {
  log('first line')
  try {
    await job.step('a', effect('a'))
    await job.sleep('pause', 300)
    await job.step('b', effect('b'))
  } finally {
    log('finally')
  }
})
