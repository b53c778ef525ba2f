// A cancelled job frees its sandbox.
// since: 4a23c4cd

import { asleep, effect, runJob } from './kit.mjs'

await runJob(
  async (job) => {
    await job.step('rent', effect('rent'))
    try {
      await job.receive('task')
    } finally {
      await job.step('free', effect('free'), { isCleanUp: true })
    }
  },
  { worker: { cleansUp: true }, meanwhile: (job) => asleep(job).then(() => job.cancel()) },
)
