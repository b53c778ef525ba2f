// A step races against a shorter sleep.

import { effect, pause, runJob } from './kit.mjs'

await runJob(async (job) => {
  const work = job.step('work', () => pause(2000, 'work'))
  const winner = await Promise.race([work, job.sleep('limit', 200).then(() => 'limit')])
  return await job.step('report', effect(`report ${winner}`))
})
