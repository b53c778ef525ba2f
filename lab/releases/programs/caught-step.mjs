// A handler catches a failed payment, and informs the customer.

import { effect, failing, runJob } from './kit.mjs'

await runJob((job) =>
  job
    .step('charge', failing('charge'))
    .catch(() => job.step('inform', effect('inform', 'informed'))),
)
