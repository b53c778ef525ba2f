// A step waits out a rate limit.

import { log, runJob } from './kit.mjs'

const statuses = [429, 200]
await runJob((job) =>
  job.step('call', async () => {
    log('call', statuses[0])
    if (statuses.shift() === 429) await job.retryAfter(10)
    return job.attempt
  }),
)
