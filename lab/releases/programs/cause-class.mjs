// A handler branches on the class and the details of the error of its step.

import { failing, runJob } from './kit.mjs'

class Declined extends Error {
  details = { left: 3 }
}
await runJob(
  (job) =>
    job
      .step('charge', failing('charge', new Declined('no funds')))
      .catch(({ cause }) => [cause instanceof Declined, cause.details]),
  { job: { attempts: 1 } },
)
