// A handler awaits its steps in callbacks that nothing awaits.

import { effect, runJob } from './kit.mjs'

await runJob(async (job) => {
  const send = async (name) => await job.step(name, effect(name))
  ;['ann', 'bob'].forEach(send)
  return 'sent'
})
