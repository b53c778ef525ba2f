// Two steps race, and the handler sleeps afterwards.

import { log, runJob } from './kit.mjs'

await runJob(async (job) => {
  const fast = Promise.withResolvers()
  const winner = await Promise.race([
    job.step('slow', () => fast.promise.then(() => 'slow')),
    job.step('fast', () => 'fast'),
  ])
  fast.resolve()
  log('winner', winner)
  await job.sleep('pause', 300)
  return winner
})
