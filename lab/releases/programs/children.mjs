// One of two children dies.

import { effect, failing, runJob } from './kit.mjs'

const serveLeaves = (_job, jobs) =>
  jobs.work('leaf', ({ input }) => (input === 'bad' ? failing(input)() : effect(input, 1)()))
await runJob(
  async (job) => [
    await job.child('first', 'leaf', 'good'),
    await job
      .child('second', 'leaf', 'bad', { attempts: 2, backoffMs: 5 })
      .catch(({ code }) => code),
  ],
  { meanwhile: serveLeaves },
)
