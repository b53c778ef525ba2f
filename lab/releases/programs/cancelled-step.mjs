// A job is cancelled while its step runs, and frees a resource in finally.

import { log, pause, runJob } from './kit.mjs'

const [begun, freed] = [Promise.withResolvers(), Promise.withResolvers()]
await runJob(
  async (job) => {
    try {
      await job.step('work', () => begun.resolve() ?? pause(60_000, 0, { signal: job.signal }))
    } finally {
      freed.resolve(job.signal.reason.code)
    }
  },
  { meanwhile: (job) => begun.promise.then(() => job.cancel()) },
)
log('freed after', await freed.promise)
