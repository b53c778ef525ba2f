// A monitor reads the failures of a job whose step always fails.

import { failing, log, runJob } from './kit.mjs'

const { failures } = await runJob((job) => job.step('call', failing('call')))
log('failures', failures)
