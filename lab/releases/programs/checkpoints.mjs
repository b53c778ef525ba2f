// A handler without steps goes on from its checkpoint.

import { log, runJob } from './kit.mjs'

await runJob(async (job) => {
  for (let page = job.checkpoint ?? 0; page < 4; page += 1) {
    log('page', page)
    if (page === 2 && job.attempt === 1) throw new Error('a crash')
    await job.save(page + 1)
  }
})
