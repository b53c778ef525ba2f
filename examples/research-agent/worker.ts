// Runs the workflow: node --import ./tracing.ts worker.ts

import { once } from 'node:events'
import { attachAgent } from 'myelin'
import { research } from './contracts.ts'
import { version, writeReport } from './workflow.ts'

// After a reboot, this program may start before the agent does.
await using agent = await attachAgent({ waitMs: Infinity })

const worker = agent.jobs.work(research, writeReport, {
  concurrency: 8,
  version,
})
await worker.ready
console.log(`working on version ${version}`)

await Promise.race([once(process, 'SIGTERM'), once(process, 'SIGINT')])
await worker.close({ drainMs: 30_000 })
