// A handler with 20 steps checks in its first line whether the customer has left.

import { asleep, effect, range, runJob } from './kit.mjs'

let hasLeft = false
const leave = async (job) => {
  await asleep(job)
  hasLeft = true
  await job.send('due')
}
await runJob(
  async (job) => {
    if (hasLeft) return 'has left'
    for (const page of range(20)) await job.step(`page ${page}`, () => page)
    await job.receive('due')
    return await job.step('remind', effect('remind', 'reminded'))
  },
  { meanwhile: leave },
)
