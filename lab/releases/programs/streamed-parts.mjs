// A reader gets the parts of a step once, although the handler sleeps.

import { log, runJob } from './kit.mjs'

await runJob(
  async function* (job) {
    await job.step('greet', function* () {
      yield* ['hello', 'there']
    })
    await job.sleep('pause', 50)
    yield 'again'
  },
  { meanwhile: async (job) => log(await Array.fromAsync(job)) },
)
