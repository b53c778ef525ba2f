// A step refuses, and a finally block runs.

import { Refusal } from 'myelin'
import { failing, log, runJob } from './kit.mjs'

await runJob(async (job) => {
  try {
    await job.step('check', failing('check', new Refusal('no such customer')))
  } finally {
    log('finally')
  }
})
