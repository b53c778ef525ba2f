// A step gives values that JSON does not have.

import { log, runJob } from './kit.mjs'

await runJob(async (job) => {
  const value = { date: new Date(0), bytes: Uint8Array.of(1), nothing: undefined, big: 2 ** 60 }
  log(await job.step('read', () => value))
})
