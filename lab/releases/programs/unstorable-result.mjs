// A step returns a function, and its handler catches every error.

import { effect, runJob } from './kit.mjs'

await runJob((job) =>
  job
    .step('connect', () => ({ close() {} }))
    .catch(() => job.step('fall back', effect('fall back'))),
)
