// An attached worker runs a step and a sleep.

import * as library from 'myelin'
import { effect, log, myelin, runJob, serve } from './kit.mjs'

if (library.attachAgent === undefined) log('no attachAgent')
else {
  await myelin('init --name office --home office')
  const words = 'up --home office --listen /ip4/127.0.0.1/tcp/0'.split(' ')
  await using _daemon = await serve(words, '/p2p/')
  await using agent = await library.attachAgent({ home: 'office' })
  const handler = async (job) => {
    const draft = await job.step('draft', effect('draft', 'sent'))
    await job.sleep('pause', 1)
    return draft
  }
  await runJob(handler, { agent })
}
