// The command of a job leaves a daemon behind.

import { existsSync } from 'node:fs'
import { log, options, pause, serve, startDaemon } from './kit.mjs'

const { agent, control } = await startDaemon('home')
const script = "setsid sh -c 'sleep 2; touch alive' >log 2>&1 &"
const words = ['work', 'q', '--home', 'home', ...(options.words ?? []), '--', 'sh', '-c', script]
{
  await using _worker = await serve(words, '')
  await (await agent.jobs.submit('q', '')).result()
  await pause(4000)
  log('the daemon has lived:', existsSync('alive'))
}
await control[Symbol.asyncDispose]()
await agent.close()
