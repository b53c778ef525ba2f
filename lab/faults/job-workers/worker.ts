// The worker in TypeScript. The input of a job names what its handler does (`Input` in stage.ts).
// It is also bundled with the released sources, down to 0.2.0, so it uses only their API, except for `step`.

import { appendFileSync, existsSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { createAgent, type RunningJob } from '@myelin/node'

const { name, home, jobs, concurrency, drainMs } = JSON.parse(process.argv[2] ?? '')
const agent = await createAgent({ home, jobs })

async function gate(file: string, signal: AbortSignal): Promise<void> {
  while (!existsSync(file)) await sleep(50, undefined, { signal })
}

async function handle(job: RunningJob): Promise<unknown> {
  const { id, input, attempt, signal } = job
  appendFileSync('calls', `${name} ${id}\n`)
  if (input === 'fail' || (input === 'fail-once' && attempt === 1) || existsSync(`broken-${name}`))
    throw new Error('no answer', { cause: new Error('wrong key') })
  if (input === 'gate' || input === 'crash') await gate('open', signal)
  if (input === 'crash') process.kill(process.pid, 'SIGKILL')
  if (input === 'neighbour') await (attempt === 1 ? gate('never', signal) : sleep(500))
  if (input === 'block')
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, jobs.leaseMs / 5)
  if (input === 'parent') return await (await agent.jobs.submit('q', 'answer')).result({ signal })
  if (input === 'save') {
    if (job.checkpoint !== undefined) return job.checkpoint
    await job.save('halfway')
    writeFileSync('saved', '')
    await gate('never', signal)
  }
  if (input === 'step') {
    const first = await job.step('name', () => name)
    writeFileSync('saved', '')
    return attempt === 1 ? await gate('never', signal) : first
  }
  writeFileSync(`finished-${id}`, '')
  return name
}

const worker = agent.jobs.work('q', handle, { concurrency })
process.on('SIGUSR2', async () => console.log(JSON.stringify(await agent.health())))
process.on('SIGTERM', async () => {
  await worker.close({ drainMs })
  await agent.close()
})
