// The command of a job fails once.

import { log, serve, startDaemon } from './kit.mjs'

const { agent, control } = await startDaemon('home')
const script = 'echo "attempt $MYELIN_JOB_ATTEMPT"; test "$MYELIN_JOB_ATTEMPT" = 2'
const job = await agent.jobs.submit('q', 'input', { backoffMs: 5 })
{
  await using _worker = await serve(['work', 'q', '--home', 'home', '--', 'sh', '-c', script], '')
  log(await job.result(), (await job.status()).failures)
}
await control[Symbol.asyncDispose]()
await agent.close()
