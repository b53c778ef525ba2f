// One of three sources is down.

import { effect, failing, runJob } from './kit.mjs'

await runJob(async (job) => {
  const reads = [effect('a', 1), failing('b'), effect('c', 3)].map((read, at) =>
    job.step(`${at}`, read),
  )
  return (await Promise.allSettled(reads)).map(({ status }) => status)
})
