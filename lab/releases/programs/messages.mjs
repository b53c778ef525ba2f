// Two messages come early, and a third does not come.

import { range, runJob } from './kit.mjs'

const sendTwo = async (job) => {
  for (const text of ['one', 'two']) await job.send('chat', text)
}
await runJob(
  async (job) => {
    const texts = []
    for (const turn of range(3)) {
      const timeoutMs = turn < 2 ? 60_000 : 50
      texts.push((await job.receive(`turn ${turn}`, { type: 'chat', timeoutMs }))?.value)
    }
    return texts
  },
  { meanwhile: sendTwo },
)
