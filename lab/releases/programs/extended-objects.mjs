// A program gives an agent and a job members of its own, under names that later releases have taken.

import { log, startAgent } from './kit.mjs'

await using agent = await startAgent('solo')
const job = await agent.jobs.submit('q')
Object.assign(job, { history: ['submitted'], answer: 42, waits: 0 })
agent.jobs.work('q', (running) => Object.assign(running, { history: [] }).history.push('ran'))
log(await job.result(), job.history, job.answer, job.waits)
