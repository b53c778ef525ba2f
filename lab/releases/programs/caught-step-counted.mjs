// The same in a job with attempts.

import { effect, failing, runJob } from './kit.mjs'

await runJob(
  (job) => job.step('charge', failing('charge')).catch(() => job.step('inform', effect('inform'))),
  { job: { attempts: 3 } },
)
