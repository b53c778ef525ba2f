// A loop uses one name, and catches every error.

import { effect, range, runJob } from './kit.mjs'

await runJob(async (job) => {
  for (const turn of range(2)) await job.step('turn', effect(`turn ${turn}`)).catch(() => {})
})
