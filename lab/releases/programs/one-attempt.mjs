// A job with one attempt has a step that fails.

import { failing, runJob } from './kit.mjs'

await runJob((job) => job.step('reserve', failing('reserve')), { job: { attempts: 1 } })
