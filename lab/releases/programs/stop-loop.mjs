// A loop of steps ends at a message.
// since: 4a23c4cd

import { pause, runJob } from './kit.mjs'

await runJob(
  async (job) => {
    let isStopped = false
    job.receive('stop').then(() => (isStopped = true))
    for (let turn = 0; !isStopped; turn += 1) await job.step(`turn ${turn}`, () => pause(20))
    return 'stopped'
  },
  { meanwhile: (job) => pause(200).then(() => job.send('stop')) },
)
