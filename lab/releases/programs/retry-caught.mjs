// The same inside a try block that falls back to another service.

import { log, runJob } from './kit.mjs'

const statuses = [429, 200]
await runJob((job) =>
  job.step('call', async () => {
    try {
      if (statuses.shift() === 429) await job.retryAfter(10)
      log('first service')
    } catch {
      log('second service')
    }
  }),
)
