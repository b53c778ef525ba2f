// An agent that keeps or works the queues of workflow.ts, until its standard input ends.

import { createInterface } from 'node:readline'
import { createAgent } from '@myelin/node'
import { review } from './workflow.ts'

const { token, jobs } = JSON.parse(process.argv[2] ?? '{}')
const agent = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'], ...(jobs && { jobs }) })
if (token !== undefined) {
  await agent.join(token, { roles: ['member'] })
  agent.jobs.work('review', review([], false))
  agent.jobs.work<string>('length', ({ input }) => input.length)
}
console.log(await agent.invite({ roles: ['member'] }))
for await (const _ of createInterface(process.stdin));
await agent.close()
